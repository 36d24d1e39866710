/**
 * Shops sell from a shared stock at a shared price, and a customer finds the open ones. This shows
 * service discovery, settings and a lock. In a real system, each shop would be its own process.
 */

import { once } from 'node:events'
import { createServer } from 'node:http'
import { setTimeout as delay } from 'node:timers/promises'
import { Etcd3, EtcdLockFailedError } from 'etcd3'
import { registerService, startCluster, watchService } from 'quorate'

const RETRY_MS = 5

/** Acquires the lock, runs `work`, and releases it. */
async function withLock(client, name, work) {
  for (;;) {
    try {
      return await client.lock(name).ttl(10).do(work)
    } catch (error) {
      if (!(error instanceof EtcdLockFailedError)) throw error
      await delay(RETRY_MS)
    }
  }
}

/** Opens a shop that sells one item per request. */
async function openShop(endpoints, name) {
  const client = new Etcd3({ hosts: endpoints })
  let price = await client.get('shop/price').number()
  const prices = await client.watch().key('shop/price').create()
  prices.on('put', ({ value }) => (price = Number(value)))

  const sell = () =>
    withLock(client, 'stock-lock', async () => {
      const stock = await client.get('shop/stock').number()
      if (stock === 0) return `${name} has nothing left`
      await client.put('shop/stock').value(stock - 1)
      return `${name} sold one for ${price}`
    })
  const web = createServer((_request, response) => void sell().then((text) => response.end(text)))
  await new Promise((resolve) => web.listen(0, '127.0.0.1', resolve))
  const { port } = web.address()
  const listed = await registerService({ endpoints, name: 'shop', id: name, port })
  return { prices, close: () => listed.close() }
}

// An in-process cluster for this example. In your program, use the endpoints of a real one.
const etcd = await startCluster(3)
const { endpoints } = etcd
const office = new Etcd3({ hosts: endpoints })
await office.put('shop/price').value(5)
await office.put('shop/stock').value(4)
const [north, south] = [await openShop(endpoints, 'north'), await openShop(endpoints, 'south')]

const openShops = watchService({ endpoints, name: 'shop' })
async function buyInEach() {
  const { value: shops } = await openShops.next()
  for (const { host, port } of shops) {
    console.log(await (await fetch(`http://${host}:${port}/`)).text())
  }
}
await buyInEach()

const changed = Promise.all([once(north.prices, 'put'), once(south.prices, 'put')])
await office.put('shop/price').value(4)
await changed
await north.close()
await buyInEach()

await openShops.return()
await south.close()
await etcd.stop()
// Exit now: the clients' lease timers would keep the process alive for a whole TTL.
process.exit()
