/** Instances of a program elect a leader, and another one when it shuts down. */

import { once } from 'node:events'
import { startCluster } from 'quorate'
// An application that starts no server imports 'quorate-client' instead.
import { connect } from 'quorate/client'

// An in-process cluster for this example. In your program, use the endpoints of a real one.
const etcd = await startCluster(3)

/** Resolves with the instance's client once it leads. */
async function startInstance(name) {
  const db = await connect({ endpoints: etcd.endpoints })
  return new Promise((resolve, reject) => {
    async function lead({ signal }) {
      console.log(`${name} leads`)
      resolve(db)
      // A real leader does its work here, until the signal aborts.
      await once(signal, 'abort')
    }
    db.whileLeader('report-job', lead, { value: name }).catch(reject)
  })
}

const first = await startInstance('instance 1')
const second = startInstance('instance 2')
await first.close()
await (await second).close()
await etcd.stop()
