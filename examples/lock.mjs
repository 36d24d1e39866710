/** Workers update a shared value one at a time, under a lock. */

import { setTimeout as delay } from 'node:timers/promises'
import { Etcd3, EtcdLockFailedError } from 'etcd3'
import { startServer } from 'quorate'

const RETRY_MS = 5

/** Acquires the lock, runs `work`, and releases it. A crashed holder's lock expires. */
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

// An in-process server for this example. In your program, use the endpoints of a real one.
const etcd = await startServer()
const client = new Etcd3({ hosts: etcd.endpoints })
await client.put('stock').value(5)

async function sellOne() {
  const stock = await client.get('stock').number()
  await client.put('stock').value(stock - 1)
}
await Promise.all([1, 2, 3].map(() => withLock(client, 'stock-lock', sellOne)))
console.log('left of 5 after 3 sales:', await client.get('stock').number())

client.close()
await etcd.stop()
// Exit now: the client's lease timers would keep the process alive for a whole TTL.
process.exit()
