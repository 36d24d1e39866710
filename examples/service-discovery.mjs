/** Instances register with a lease, so a crashed one drops off the list when its lease expires. */

import { startServer } from 'quorate'
// An application that starts no server imports 'quorate-client' instead.
import { connect } from 'quorate/client'

// An in-process server for this example. In your program, use the endpoints of a real one.
const etcd = await startServer()
const db = await connect({ endpoints: etcd.endpoints })

/** The client renews the lease for as long as the process lives. */
async function register(service, address, ttl) {
  const lease = await db.lease({ ttl })
  await db.put(`services/${service}/${address}`, address, { lease })
  return lease
}

async function addressesOf(service) {
  const addresses = []
  for await (const { value } of await db.list(`services/${service}/`)) addresses.push(value)
  return addresses
}

const first = await register('web', '10.0.0.1:80', 300)
await register('web', '10.0.0.2:80', 300)
const third = await register('web', '10.0.0.3:80', 60)
console.log('all are up:', await addressesOf('web'))

await first.revoke()
console.log('one has signed off:', await addressesOf('web'))

// The third lease is not renewed, as after a crash. Move the server's clock to expire it now.
third.abandon()
await etcd.advance(65_000)
console.log('one has crashed:', await addressesOf('web'))

await db.close()
await etcd.stop()
