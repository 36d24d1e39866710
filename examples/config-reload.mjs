/** Loads settings once, then follows every change. */

import { once } from 'node:events'
import { Etcd3 } from 'etcd3'
import { startServer } from 'quorate'

/** Returns a map of the keys under `prefix`, which `watcher` keeps up to date. */
async function followSettings(client, prefix) {
  const { kvs, header } = await client.getAll().prefix(prefix).exec()
  const settings = new Map(kvs.map(({ key, value }) => [key.toString(), value.toString()]))
  // Start the watch right after the revision that was read, so that no change is missed.
  const next = String(BigInt(header.revision) + 1n)
  const watcher = await client.watch().prefix(prefix).startRevision(next).create()
  watcher.on('put', ({ key, value }) => settings.set(key.toString(), value.toString()))
  watcher.on('delete', ({ key }) => settings.delete(key.toString()))
  return { settings, watcher }
}

// An in-process server for this example. In your program, use the endpoints of a real one.
const etcd = await startServer()
const client = new Etcd3({ hosts: etcd.endpoints })
await client.put('app/log-level').value('info')

const { settings, watcher } = await followSettings(client, 'app/')
console.log('at the start:', Object.fromEntries(settings))

const changed = once(watcher, 'put')
await client.put('app/log-level').value('debug')
await changed
console.log('after a change:', Object.fromEntries(settings))

await watcher.cancel()
client.close()
await etcd.stop()
