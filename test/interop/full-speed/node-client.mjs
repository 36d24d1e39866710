/** The Node program of full-speed.slow.test.ts, which describes its arguments and its work. */

import assert from 'node:assert/strict'
import { once } from 'node:events'
import { readFileSync } from 'node:fs'
import { Etcd3 } from 'etcd3'

/** Makes calls from all callers for the duration, and returns how many it made. */
async function repeat(callers, ms, call) {
  const end = performance.now() + ms
  let calls = 0
  const run = async (_, caller) => {
    do {
      await call(`load/${caller}`)
      calls++
    } while (performance.now() < end)
  }
  await Promise.all(Array.from({ length: callers }, run))
  return calls
}

const [url, caFile, ...phases] = process.argv.slice(2)
const client = new Etcd3({
  hosts: url,
  ...(url.startsWith('https:') && { credentials: { rootCertificate: readFileSync(caFile) } }),
  grpcOptions: {
    'grpc.max_receive_message_length': -1,
    'grpc.ssl_target_name_override': 'localhost',
  },
})

// The library's locks do not wait; its campaigns do, each under a lease that it keeps alive.
const held = await client.election('lock', 30).campaign('holder').wait()
let isLocked = false
const election = client.election('lock', 30)
// The library reconnects when the last watch of a stream ends, with etcd too; this one stays.
await election.namespace.watch().key('none').create()
const waiter = election.campaign('waiter')
const locked = waiter.wait().then(() => (isLocked = true))
const watcher = await client.watch().prefix('load/').create()
watcher.on('disconnected', assert.ifError)
let events = 0
watcher.on('put', () => events++)

for (const phase of phases) {
  const [callers, size, ms] = phase.split(',').map(Number)
  const value = Buffer.alloc(size, 'v')
  events = 0
  const puts = await repeat(callers, ms, (key) => client.put(key).value(value).exec())
  for (let seen = events; seen < puts; seen = events) await once(watcher, 'put')
  const gets = await repeat(callers, ms, async (key) => {
    assert.ok(value.equals(await client.get(key).buffer()), 'a get returned another value')
  })
  await client.kv.compact({ revision: (await client.get('none').exec()).header.revision })
  process.stdout.write(`${phase}: ${puts} puts, ${events} events, ${gets} gets\n`)
}

assert.ok(!isLocked, 'the wait for the lock ended early')
await held.resign()
await locked
process.stdout.write('locked\n', () => process.exit(0))
