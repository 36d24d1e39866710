import { expect, onTestFinished, test } from 'vitest'
import { ClusterMember } from './cluster-member.ts'
import { freePort } from './free-port.ts'
import { TestBed } from './test-bed.ts'

const IDLE = [process.execPath, '--eval', 'setInterval(() => {}, 1000)', '--'] as const

test('a member restarts only while it has power', async () => {
  const bed = new TestBed()
  const member = new ClusterMember(bed, IDLE, {
    name: 'm1',
    clientPort: await freePort(),
    peerPort: await freePort(),
    dataDirectory: bed.temporaryDirectory(),
  })
  onTestFinished(async () => {
    member.client.close()
    await bed.cleanUp()
  })

  member.switchPower(false)
  member.relaunch()
  expect(member.isRunning).toBe(false)

  member.switchPower(true)
  member.relaunch()
  expect(member.isRunning).toBe(true)
})
