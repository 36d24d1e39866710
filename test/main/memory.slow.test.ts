/** The memory of a real process. */

import { readFileSync, readlinkSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { afterAll, expect, onTestFinished, test } from 'vitest'
import { Child } from '../support/processes/child-process.ts'
import { READY, serverArguments, TestBed } from '../support/processes/test-bed.ts'
import { serverCommand } from '../support/programs/programs.ts'

const bed = new TestBed()
afterAll(() => bed.cleanUp())

const canRelaunch = process.platform === 'linux' && 'execve' in process
const URLS = ['listen-client', 'advertise-client', 'listen-peer', 'initial-advertise-peer'].map(
  (name) => `--${name}-urls=unix://${name.split('-').at(-1)}:1`,
)
const procFile = ({ pid }: Child, name: string) => readFileSync(`/proc/${pid}/${name}`, 'latin1')

/** `script` runs the server as "$@". */
async function startIn(script: string): Promise<Child> {
  const folder = bed.temporaryDirectory()
  const child = new Child('bash', ['-c', script, 'bash', ...serverCommand()], { cwd: folder })
  onTestFinished(async () => void (await child.kill9()))
  await child.waitForOutput(READY)
  return child
}

test.runIf(canRelaunch)(
  'a server gets its memory settings, and keeps its command line',
  async () => {
    const child = await startIn(`exec "$@" ${URLS.join(' ')}`)
    expect(procFile(child, 'environ')).toMatch(/MALLOC_ARENA_MAX=1\0/)
    expect(procFile(child, 'cmdline').split('\0').slice(0, 3)).toEqual([
      ...serverCommand(),
      URLS[0],
    ])
  },
)

test.runIf(canRelaunch)('a server keeps a file that it has inherited', async () => {
  const child = await startIn(`exec "$@" ${URLS.join(' ')} 9>lock`)
  expect(readlinkSync(`/proc/${child.pid}/fd/9`)).toMatch(/\/lock$/)
})

test.runIf(canRelaunch)('a server reads its settings from a pipe only once', async () => {
  const lines = [...URLS, '--name=piped'].map((flag) => flag.slice(2).replace('=', ': '))
  const child = await startIn(`exec "$@" --config-file /dev/stdin < <(echo '${lines.join('\n')}')`)
  expect(String(child.stderr)).toContain('piped.etcd')
})

test.runIf(process.platform === 'linux')(
  'long keys end in the NOSPACE alarm before they fill the heap, and a smaller heap names its flag or grows',
  async () => {
    const { child, clientUrl, dataDirectory } = await bed.startQuorate({
      args: ['--memory-budget', '128MiB'],
      env: { NODE_OPTIONS: '--max-old-space-size=50 --max-semi-space-size=8' },
    })
    let count = 0
    const putMany = async (): Promise<string> => {
      const key = () => btoa(String(count++).padEnd(4000, 'k'))
      const success = Array.from({ length: 64 }, () => ({ request_put: { key: key() } }))
      const body = JSON.stringify({ success })
      return (await fetch(`${clientUrl}/v3/kv/txn`, { method: 'POST', body })).text()
    }
    let response = ''
    while (!response.includes('exceeded') && count < 20_000) response = await putMany()
    expect(response).toContain('database space exceeded')
    expect(count).toBeGreaterThan(4000)
    const [, ownKib] = /RssAnon:\s+(\d+)/.exec(procFile(child, 'status')) ?? []
    expect(Number(ownKib) / 1024).toBeLessThan(128)

    await child.kill9()
    const { args } = await serverArguments(dataDirectory, { args: ['--memory-limit=512MiB'] })
    const refused = await bed.runQuorate(args, { NODE_OPTIONS: '--max-old-space-size=32' })
    expect(refused.child.output).toContain(
      'heap of 32 MiB: start Node with --max-old-space-size=483',
    )
    expect(refused.result).toMatchObject({ code: 1 })

    if (!canRelaunch) return
    // The module hides the flag, so that the small heap looks like Node's default.
    const preload = join(bed.temporaryDirectory(), 'preload.cjs')
    writeFileSync(
      preload,
      `process.env.NODE_OPTIONS = process.env.NODE_OPTIONS.split(' --max-old')[0]`,
    )
    const afterLoading = /limited by Node's heap[^]*may take 312 MiB/
    const atOnce = /^(?![^]*limited by Node's heap)[^]*may take 312 MiB/
    for (const [heapMib, quotaBytes, relaunch] of [
      [32, 2 ** 20, afterLoading],
      [48, 2 ** 20, afterLoading],
      [256, 2 ** 31, atOnce],
    ] as const) {
      const NODE_OPTIONS = `-r ${preload} --max-semi-space-size=1 --max-old-space-size=${heapMib}`
      const [program, ...words] = serverCommand()
      const flags = [...words, ...args, `--quota-backend-bytes=${quotaBytes}`]
      const server = bed.track(new Child(program, flags, { env: { NODE_OPTIONS } }))
      await server.waitForOutput(/may take 312 MiB[^]*ready to serve/)
      expect(server.output).toMatch(relaunch)
      await server.kill9()
    }
  },
)
