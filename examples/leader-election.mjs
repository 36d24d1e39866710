/** Instances of a program elect a leader, and another one when it resigns. */

import { Etcd3 } from 'etcd3'
import { startCluster } from 'quorate'

// An in-process cluster for this example. In your program, use the endpoints of a real one.
const etcd = await startCluster(3)
const client = new Etcd3({ hosts: etcd.endpoints })

/** Resolves when this instance leads. It stays leader until it resigns or its lease expires. */
async function lead(name) {
  const campaign = client.election('report-job', 10).campaign(name)
  campaign.on('error', (error) => console.error(`${name} has lost its campaign:`, error))
  await campaign.wait()
  console.log(`${name} leads`)
  return campaign
}

const first = await lead('instance 1')
const second = lead('instance 2')
await first.resign()
await (await second).resign()

client.close()
await etcd.stop()
// Exit now: the client's lease timers would keep the process alive for a whole TTL.
process.exit()
