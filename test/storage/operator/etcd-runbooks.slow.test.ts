/** Restores by etcd's own tool, as etcd's and kubeadm's guides describe them. */

import { renameSync, rmSync } from 'node:fs'
import { join } from 'node:path'
import { afterAll, beforeAll, describe, expect, it } from 'vitest'
import { freePort } from '../../support/processes/free-port.ts'
import { GrpcClient } from '../../support/clients/grpc-client.ts'
import {
  findEtcd,
  findEtcdctl,
  isMissing,
  programOf,
  serverCommand,
  suiteName,
} from '../../support/programs/programs.ts'
import { serverArguments, TestBed } from '../../support/processes/test-bed.ts'
import { Machine, restoreWithEtcd, run } from './machine.ts'

const [etcd, etcdctl] = [findEtcd(), findEtcdctl()]
const bed = new TestBed()
afterAll(() => bed.cleanUp())

describe.skipIf(isMissing(etcd, etcdctl))(suiteName('a restore by etcdutl', etcd, etcdctl), () => {
  let older: string
  let newer: string
  beforeAll(async () => {
    const source = await bed.startQuorate()
    const client = new GrpcClient(source.endpoint)
    const saveWith = async (key: string): Promise<string> => {
      await client.ok('KV.Put', { key: Buffer.from(key) })
      const file = join(bed.temporaryDirectory(), 'snapshot.db')
      run(...serverCommand(), '--endpoints', source.endpoint, 'snapshot', 'save', file)
      return file
    }
    older = await saveWith('a')
    newer = await saveWith('b')
    client.close()
  })

  it('gives three members that form a cluster', async () => {
    const members = []
    for (const name of ['n1', 'n2', 'n3']) {
      members.push({ name, url: `http://127.0.0.1:${await freePort()}` })
    }
    const cluster = members.map(({ name, url }) => `${name}=${url}`).join(',')
    const starts = members.map(({ name, url }) => {
      const dataDirectory = join(bed.temporaryDirectory(), name)
      const flags = [
        '--name',
        name,
        '--initial-cluster',
        cluster,
        '--initial-advertise-peer-urls',
        url,
      ]
      restoreWithEtcd(programOf(etcdctl), newer, '--data-dir', dataDirectory, ...flags)
      return { dataDirectory, args: [...flags, '--listen-peer-urls', url] }
    })
    for (const count of ['2', '5']) {
      const servers = await Promise.all(starts.map((options) => bed.startQuorate(options)))
      const clients = servers.map(({ endpoint }) => new GrpcClient(endpoint))
      const all = { key: Buffer.of(0), range_end: Buffer.of(0) }
      for (const client of clients) expect((await client.ok('KV.Range', all))['count']).toBe(count)
      for (const [i, client] of clients.entries()) {
        await client.ok('KV.Put', { key: Buffer.from(`new-${i}`) })
        client.close()
      }
      expect(servers[0]?.child.output).not.toContain('belongs to a different member')
      await Promise.all(servers.map((server) => server.kill9()))
    }
  })

  it('does not start once etcd has run on it with other members', async () => {
    const dataDirectory = join(bed.temporaryDirectory(), 'data')
    restoreWithEtcd(programOf(etcdctl), newer, '--data-dir', dataDirectory)
    const running = await bed.startEtcd(programOf(etcd), { dataDirectory })
    const client = new GrpcClient(running.endpoint)
    const peerURLs = [`http://127.0.0.1:${await freePort()}`]
    await client.ok('Cluster.MemberAdd', { peerURLs, isLearner: true })
    client.close()
    await running.stop()
    const { child } = await bed.runQuorate((await serverArguments(dataDirectory)).args)
    expect(child.stderr).toContain('its cluster has 2 members')
  })

  it.each(['etcdutl', 'quorate'])('stops being served once %s replaces member', async (tool) => {
    const machine = new Machine(bed)
    const [dataDir, restored] = [machine.newPath('data'), machine.newPath('restored')]
    restoreWithEtcd(programOf(etcdctl), older, '--data-dir', dataDir)
    await machine.start({ dataDir, walDir: undefined, keys: ['a'] })
    if (tool === 'etcdutl') restoreWithEtcd(programOf(etcdctl), newer, '--data-dir', restored)
    else run(...serverCommand(), 'restore', newer, '--data-dir', restored)
    rmSync(join(dataDir, 'member'), { recursive: true })
    renameSync(join(restored, 'member'), join(dataDir, 'member'))
    const site = { dataDir, walDir: undefined, keys: ['a', 'b'] }
    expect(await machine.tryStart(site)).toBeUndefined()
    expect(machine.output).toContain(`remove ${dataDir}/quorate to start from ${dataDir}/member`)
    rmSync(join(dataDir, 'quorate'), { recursive: true })
    await machine.start(site)
  })
})
