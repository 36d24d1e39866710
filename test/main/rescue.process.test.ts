/** A member whose files are deleted saves its data, and exits. */

import { execFileSync } from 'node:child_process'
import { existsSync, renameSync, rmSync } from 'node:fs'
import { join } from 'node:path'
import { afterAll, expect, test } from 'vitest'
import { serverArguments, TestBed, type RunningServer } from '../support/processes/test-bed.ts'

const bed = new TestBed()
afterAll(() => bed.cleanUp())

function deleteLogs({ dataDirectory }: { readonly dataDirectory: string }): void {
  execFileSync('find', [dataDirectory, '-name', '*.log', '-delete'])
}

/** Returns the revision, or undefined if the write was not acknowledged. */
async function put({ clientUrl }: { readonly clientUrl: string }): Promise<number | undefined> {
  const body = JSON.stringify({ key: btoa('key'), value: btoa('value') })
  const answer = await fetch(`${clientUrl}/v3/kv/put`, { method: 'POST', body })
    .then((response) => response.json() as Promise<{ header?: { revision: string } }>)
    .catch(() => undefined)
  return answer?.header && Number(answer.header.revision)
}

function rescueOf({ child }: RunningServer): string {
  return /saved its data in (\S+rescue-\d+\.db)/.exec(child.output)?.[1] ?? child.output
}

/** Restores the file, and returns the revision of the first write after that. */
async function revisionAfter(file: string): Promise<number | undefined> {
  const dataDirectory = join(bed.temporaryDirectory(), 'restored')
  const { result, child } = await bed.runQuorate(['restore', file, '--data-dir', dataDirectory])
  expect(result.code, child.output).toBe(0)
  return put(await bed.startQuorate({ dataDirectory }))
}

async function revisionOf(file: string): Promise<number> {
  const { child } = await bed.runQuorate(['snapshot', 'status', file, '-w', 'json'])
  return (JSON.parse(String(child.stdout)) as { revision: number }).revision
}

test('a member saves every write that it has acknowledged, and its next start says where', async () => {
  const server = await bed.startQuorate()
  let acknowledged = (await put(server)) ?? NaN
  deleteLogs(server)
  for (let next = await put(server); next !== undefined; next = await put(server))
    acknowledged = next
  expect(await server.child.waitForExit()).toMatchObject({ code: 1 })
  const file = rescueOf(server)
  expect(await revisionOf(file)).toBeGreaterThanOrEqual(acknowledged)
  expect(await revisionAfter(file)).toBeGreaterThan(acknowledged)
  const { result, child } = await bed.runQuorate((await serverArguments(server.dataDirectory)).args)
  expect(result.code).toBe(1)
  expect(child.output).toContain(file)
})

test('a stop finds a loss that is new, even of the whole member folder', async () => {
  const server = await bed.startQuorate()
  const acknowledged = await put(server)
  rmSync(join(server.dataDirectory, 'member'), { recursive: true })
  expect(await server.stop()).toMatchObject({ code: 1 })
  expect(await revisionOf(rescueOf(server))).toBe(acknowledged)
  const { child } = await bed.runQuorate((await serverArguments(server.dataDirectory)).args)
  expect(child.output).toContain(rescueOf(server))
})

test('a member that cannot save refuses writes and retries, and a needless file is removed', async () => {
  const server = await bed.startQuorate()
  const { dataDirectory } = server
  const away = join(bed.temporaryDirectory(), 'away')
  await put(server)
  renameSync(dataDirectory, away)
  await server.child.waitForOutput(/cannot save a rescue snapshot/)
  expect(await put(server)).toBeUndefined()
  expect((await fetch(`${server.clientUrl}/readyz`)).status).toBe(503)
  renameSync(away, dataDirectory)
  expect(await server.stop()).toMatchObject({ code: 1 })
  expect(existsSync(rescueOf(server))).toBe(true)
  expect(await put(await bed.startQuorate({ dataDirectory }))).toBe(3)
  expect(existsSync(rescueOf(server))).toBe(false)
})

test('the others go on without a damaged leader', async (test) => {
  const cluster = await bed.startCluster({ test })
  const leader = await cluster.leader()
  deleteLogs(leader)
  expect(await leader.exited()).toMatchObject({ code: 1 })
  for (const other of cluster.members.filter((member) => member !== leader))
    expect(await put(other)).toBeDefined()
})
