/**
 * The planted causes that take a minute, or need an idle machine. See planted-causes.slow.test.ts.
 */

import { execFileSync } from 'node:child_process'
import { mkdirSync, symlinkSync } from 'node:fs'
import { connect } from 'node:http2'
import { join } from 'node:path'
import { afterAll, describe, expect, onTestFinished, test } from 'vitest'
import { Cgroups } from '../../../../bench/storm/cgroup.ts'
import { Cleanup } from '../../../../bench/storm/cleanup.ts'
import { WriteLoad } from '../../../support/clients/write-load.ts'
import type { ClusterMember } from '../../../support/processes/cluster-member.ts'
import { freePorts } from '../../../support/processes/cluster.ts'
import { SlowLink } from '../../../support/processes/slow-link.ts'
import { TcpRelay } from '../../../support/processes/tcp-relay.ts'
import { TestBed } from '../../../support/processes/test-bed.ts'
import { isMissing, suiteName } from '../../../support/programs/programs.ts'
import { createImage, LoopDisk, runDiskTool } from '../../../support/storage/loop-disk.ts'
import { ObservedCluster, PATIENT } from './observed-cluster.ts'
import { PROMETHEUS } from './quick-prometheus.ts'

const bed = new TestBed()
afterAll(() => bed.cleanUp())

const COMPACTING = ['--auto-compaction-retention=1h']

function newCleanup(): Cleanup {
  const cleanup = new Cleanup()
  onTestFinished(() => cleanup.run())
  return cleanup
}

function write({ client }: ClusterMember, writers: number): WriteLoad {
  return new WriteLoad(client, { writers, round: 'load' })
}

describe.skipIf(isMissing(PROMETHEUS))(suiteName('the diagnosis', PROMETHEUS), () => {
  test('blames a CPU limit, and neither the disk nor the network', async (test) => {
    const groups = new Cgroups(newCleanup())
    try {
      groups.limitCpu(100)
    } catch (error) {
      return test.skip(`cannot create a control group: ${String(error)}`)
    }
    const args = [...COMPACTING, '--warning-unary-request-duration=20ms']
    const site = await ObservedCluster.start(bed, test, { args })
    groups.add(site.patient.child.pid)
    const load = write(site.patient, 8)
    await site.untilFound('cpu', /^m3 is short of CPU time/, 'QuorateShortOfCpu')
    await site.patient.waitForOutput(/took too long.*cpu-limit-ms/)
    groups.limitCpu(4000)
    await site.untilHealthy()
    await load.end()
  })

  test('finds a slow disk, until the log has a disk of its own', async (test) => {
    const cleanup = newCleanup()
    const groups = new Cgroups(cleanup)
    const folder = join(bed.temporaryDirectory(), 'disk')
    let disk: LoopDisk
    try {
      mkdirSync(folder)
      disk = new LoopDisk(createImage(`${folder}.img`, 2 ** 29, []), folder, 'rw')
      cleanup.add(() => runDiskTool('umount', '--lazy', folder))
      groups.limitWrites(disk.device, Infinity)
    } catch (error) {
      return test.skip(`cannot slow down a loop device: ${String(error)}`)
    }
    const site = await ObservedCluster.start(bed, test, {
      args: COMPACTING,
      dataDirectoryOf: (name) => join(name === PATIENT ? folder : bed.temporaryDirectory(), name),
    })
    const { cluster, patient } = site
    groups.add(patient.child.pid)
    groups.limitWrites(disk.device, 16_000)
    const load = write(patient, 1)
    await site.untilFound('disk', /^m3 has been slow to sync its log/, 'QuorateSlowDisk')
    await load.end()
    await patient.terminate()
    const [log, moved] = [
      join(patient.dataDirectory, 'member/log'),
      join(bed.temporaryDirectory(), 'log'),
    ]
    execFileSync('mv', [log, moved])
    symlinkSync(moved, log)
    patient.relaunch()
    await cluster.ready()
    groups.add(patient.child.pid)
    const next = write(patient, 1)
    await next.reach(100)
    await next.end()
    expect(next.failures).toEqual([])
    await site.untilHealthy()
  })

  test('finds a slow link', async (test) => {
    const link = new SlowLink(150)
    const ports = await freePorts()
    const relay = await TcpRelay.through(link, ports.peer)
    onTestFinished(() => relay.close())
    const site = await ObservedCluster.start(bed, test, {
      portsOf: async (name) =>
        name === PATIENT ? { ...ports, advertisedPeer: relay.listensAt.port } : freePorts(),
    })
    const problem = /takes \d+ ms between m1 and m3; \d+ ms between m2 and m3\.$/
    await site.untilFound('network', problem, 'QuorateSlowNetwork')
    link.delayMs = 0
    relay.hangUp()
    await site.untilHealthy()
  })

  test('names the client that leaks watches', async (test) => {
    const site = await ObservedCluster.start(bed, test, { args: ['--memory-limit=192MiB'] })
    const { patient, files } = site
    const options = { ca: files.authority.cert, ...files.client, localAddress: '127.0.0.4' }
    const sessions: ReturnType<typeof connect>[] = []
    const body = JSON.stringify({ create_request: { key: btoa('k') } }).repeat(100)
    const leak = setInterval(() => {
      const session = connect(patient.clientUrl, options).on('error', () => undefined)
      sessions.push(session)
      for (let i = 0; i < 5; i++) {
        const stream = session.request({ ':method': 'POST', ':path': '/v3/watch' })
        stream
          .on('error', () => undefined)
          .resume()
          .write(body)
      }
    }, 100)
    const stop = (): void => {
      clearInterval(leak)
      for (const session of sessions) session.destroy()
    }
    onTestFinished(stop)
    const problem = /^m3 is short of memory, and the client .*at 127\.0\.0\.4 holds/
    await site.untilFound('clients', problem, 'QuorateClientLeak', 'QuorateMemoryLow')
    stop()
    await site.untilHealthy()
  })

  test('finds nothing in a healthy cluster under load', async (test) => {
    const args = [...COMPACTING, `--backup-to=${join(bed.temporaryDirectory(), 'backup')}`]
    const site = await ObservedCluster.start(bed, test, { args })
    await site.untilHealthy()
    const startMs = Date.now()
    const loads = site.cluster.members.map((member) => write(member, 4))
    // The longest window of a member's CPU figures is 30 seconds.
    while (Date.now() - startMs < 45_000) {
      await loads[0]!.reach(loads[0]!.acknowledged.length + 200)
      expect(loads.flatMap(({ failures }) => failures)).toEqual([])
      expect((await site.doctor()).findings).toEqual([])
      expect((await site.console()).findings).toEqual([])
    }
    await Promise.all(loads.map((load) => load.end()))
    const fired = `last_over_time(ALERTS[${Date.now() - startMs}ms])`
    expect(await site.prometheus.labels(fired, 'alertname')).toEqual([])
  })
})
