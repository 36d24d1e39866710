/**
 * Shops sell from a shared stock at a shared price, and a customer finds the open ones. This shows
 * service discovery, settings and a lock. In a real system, each shop would be its own process.
 */

import { EventEmitter, once } from 'node:events'
import { createServer } from 'node:http'
import { startCluster } from 'quorate'
// An application that starts no server imports 'quorate-client' instead.
import { connect, registerService, watchConfig, watchService } from 'quorate/client'

/** Opens a shop that sells one item per request. */
async function openShop(endpoints, name) {
  const db = await connect({ endpoints })
  const prices = new EventEmitter()
  const config = await watchConfig('shop/', { endpoints, onChange: () => prices.emit('change') })

  const sell = () =>
    db.withLock('stock-lock', async (lock) => {
      const stock = Number((await db.get('stock')).value)
      if (stock === 0) return `${name} has nothing left`
      await db.put('stock', String(stock - 1), { lock })
      return `${name} sold one for ${Number(config.value.price)}`
    })
  const web = createServer((_request, response) => void sell().then((text) => response.end(text)))
  await new Promise((resolve) => web.listen(0, '127.0.0.1', resolve))
  const { port } = web.address()
  const listed = await registerService({ endpoints, name: 'shop', id: name, port })
  async function close() {
    await listed.close()
    web.close()
    await Promise.all([config.close(), db.close()])
  }
  return { prices, close }
}

// An in-process cluster for this example. In your program, use the endpoints of a real one.
const etcd = await startCluster(3)
const { endpoints } = etcd
const office = await connect({ endpoints })
await office.put('shop/price', '5')
await office.put('stock', '4')
const [north, south] = [await openShop(endpoints, 'north'), await openShop(endpoints, 'south')]

const openShops = watchService({ endpoints, name: 'shop' })
async function buyInEach() {
  const { value: shops } = await openShops.next()
  for (const { host, port } of shops) {
    console.log(await (await fetch(`http://${host}:${port}/`)).text())
  }
}
await buyInEach()

const changed = Promise.all([once(north.prices, 'change'), once(south.prices, 'change')])
await office.put('shop/price', '4')
await changed
await north.close()
await buyInEach()

await openShops.return()
await south.close()
await office.close()
await etcd.stop()
