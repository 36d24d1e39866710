/** Workers update a shared value one at a time, under a lock. */

import { startServer } from 'quorate'
// An application that starts no server imports 'quorate-client' instead.
import { connect } from 'quorate/client'

// An in-process server for this example. In your program, use the endpoints of a real one.
const etcd = await startServer()
const db = await connect({ endpoints: etcd.endpoints })
await db.put('stock', '5')

async function sellOne(lock) {
  const stock = Number((await db.get('stock')).value)
  // The server refuses this write if the lock was lost since the read.
  await db.put('stock', String(stock - 1), { lock })
}
await Promise.all([1, 2, 3].map(() => db.withLock('stock-lock', sellOne)))
console.log('left of 5 after 3 sales:', (await db.get('stock')).value)

await db.close()
await etcd.stop()
