/** Loads shared settings and a stage's overrides, then follows every change. */

import { EventEmitter, once } from 'node:events'
import { startServer } from 'quorate'
// An application that starts no server imports 'quorate-client' instead.
import { connect, watchConfig } from 'quorate/client'

// An in-process server for this example. In your program, use the endpoints of a real one.
const etcd = await startServer()
const { endpoints } = etcd
const db = await connect({ endpoints })
await db.put('shared/log-level', 'info')
await db.put('prod/workers', '8')

const events = new EventEmitter()
const onChange = () => events.emit('change')
const config = await watchConfig(['shared/', 'prod/'], { endpoints, onChange })
console.log('at the start:', config.value)

await Promise.all([once(events, 'change'), db.put('prod/log-level', 'debug')])
console.log('after a change:', config.value)

await config.close()
await db.close()
await etcd.stop()
