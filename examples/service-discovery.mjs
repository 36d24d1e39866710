/** Instances register with a lease, so a crashed one drops off the list when its lease expires. */

import { Etcd3 } from 'etcd3'
import { startServer } from 'quorate'

const TTL_SECONDS = 10

/** The client renews the lease for as long as the process lives. */
async function register(client, service, address, options) {
  const lease = client.lease(TTL_SECONDS, options)
  await lease.put(`services/${service}/${address}`).value(JSON.stringify({ since: Date.now() }))
  return lease
}

async function addressesOf(client, service) {
  const prefix = `services/${service}/`
  const keys = await client.getAll().prefix(prefix).keys()
  return keys.map((key) => key.slice(prefix.length))
}

// An in-process server for this example. In your program, use the endpoints of a real one.
const etcd = await startServer()
const client = new Etcd3({ hosts: etcd.endpoints })

const first = await register(client, 'web', '10.0.0.1:80')
const second = await register(client, 'web', '10.0.0.2:80')
await register(client, 'web', '10.0.0.3:80', { autoKeepAlive: false })
console.log('all are up:', await addressesOf(client, 'web'))

await first.revoke()
console.log('one has signed off:', await addressesOf(client, 'web'))

// The third lease is not renewed, as after a crash. Move the server's clock to expire it now.
await etcd.advance(6000)
await second.keepaliveOnce()
await etcd.advance(6000)
console.log('one has crashed:', await addressesOf(client, 'web'))

client.close()
await etcd.stop()
// Exit now: the client's lease timers would keep the process alive for a whole TTL.
process.exit()
