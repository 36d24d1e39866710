/** The settings of V8, libuv and the allocator, however a process is started. */

import { execFileSync, spawnSync } from 'node:child_process'
import * as fs from 'node:fs'
import { writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { afterAll, describe, expect, onTestFinished, test } from 'vitest'
import { PATIENT_FLAGS } from '../support/patience.ts'
import { Child, type SpawnOptions } from '../support/processes/child-process.ts'
import { installLauncher } from '../support/processes/launcher.ts'
import { READY, TestBed } from '../support/processes/test-bed.ts'
import { until } from '../support/until.ts'

const ROOT = fileURLToPath(new URL('../..', import.meta.url))
const PROGRAM = join(ROOT, 'dist/server/index.js')
const URLS = ['listen-client', 'advertise-client', 'listen-peer', 'initial-advertise-peer'].map(
  (name) => `--${name}-urls=unix://${name.split('-').at(-1)}:1`,
)
const SMALL_QUOTA = '--quota-backend-bytes=16777216'
const NEW_PIDS = ['--map-root-user', '--pid', '--fork', '--kill-child', '--mount-proc']
const hasNamespaces = spawnSync('unshare', [...NEW_PIDS, 'true']).status === 0
const canRelaunch = 'execve' in process

const bed = new TestBed()
afterAll(() => bed.cleanUp())

const procFile = ({ pid }: Child, name: string) => fs.readFileSync(`/proc/${pid}/${name}`, 'latin1')

function spawn([program, ...args]: readonly string[], options: SpawnOptions = {}): Child {
  const child = new Child(program!, args, { cwd: bed.temporaryDirectory(), ...options })
  onTestFinished(async () => void (await child.kill9()))
  return child
}

async function serve(command: readonly string[], options?: SpawnOptions): Promise<Child> {
  const child = spawn([...command, ...URLS], options)
  await child.waitForOutput(READY)
  return child
}

async function outputOf(command: readonly string[], options?: SpawnOptions): Promise<string> {
  const child = spawn(command, options)
  expect(await child.waitForExit(), child.tail()).toMatchObject({ code: 0 })
  return String(child.stdout)
}

function script(code: string): string {
  const path = join(bed.temporaryDirectory(), 'script.cjs')
  fs.writeFileSync(path, code)
  return path
}

/** Returns the entry point of a copy of the build, without compiled code. */
function copyOfProgram(): string {
  const folder = bed.temporaryDirectory()
  const filter = (path: string) => !/\.cache$|\.map$|console$/.test(path.slice(ROOT.length))
  for (const path of ['package.json', 'dist/package.json', 'dist/server'])
    fs.cpSync(join(ROOT, path), join(folder, path), { recursive: true, filter })
  fs.symlinkSync(join(ROOT, 'node_modules'), join(folder, 'node_modules'))
  return join(folder, 'dist/server/index.js')
}

test("embedded servers with backups leave their host's V8 flags alone", async () => {
  const host = script(`
    const { startServer } = require(${JSON.stringify(join(ROOT, 'dist/embed.js'))})
    Promise.all(['a', 'b', 'c'].map((backupTo) => startServer({ backupTo }))).then(async (servers) => {
      for (const server of servers) await server.stop()
      console.log(require('node:vm').runInNewContext('typeof gc'))
    })`)
  expect(await outputOf([process.execPath, '--expose-gc', host])).toBe('function\n')
})

describe.runIf(process.platform === 'linux')('on Linux', () => {
  test.each([
    ['12', 'has not', ''],
    ['undefined', 'has', `require('node:fs').access('.', () => {})`],
  ])("the server records a pool size of %s if libuv's pool %s started", async (size, _, code) => {
    const report = `process.on('exit', () => console.log(String(process.env.UV_THREADPOOL_SIZE)))`
    const server = await serve([
      process.execPath,
      '-r',
      script(`${code};${report}`),
      PROGRAM,
      SMALL_QUOTA,
    ])
    await server.stop()
    expect(String(server.stdout)).toBe(`${size}\n`)
  })

  test('a server saves its compiled code, and it serves a heap of any size', async () => {
    const program = copyOfProgram()
    const cache = join(program, '../.cache')
    const server = await serve([process.execPath, program])
    await until('the saved code', () => fs.existsSync(cache) || undefined)
    await server.stop()
    const filesAfter = async (heapMib: number) => {
      await outputOf([process.execPath, `--max-old-space-size=${heapMib}`, program, 'version'])
      return fs.readdirSync(cache).map((name) => fs.statSync(join(cache, name)).ino)
    }
    expect(await filesAfter(300)).toEqual(await filesAfter(400))
  })

  test('a preloaded module runs once if the heap is large enough for the quota', async () => {
    const server = await serve([
      process.execPath,
      '-r',
      script(`console.log('ran')`),
      PROGRAM,
      SMALL_QUOTA,
    ])
    await server.stop()
    expect(String(server.stdout)).toBe('ran\n')
  })

  test.runIf(canRelaunch)("Node's --env-file may be a pipe", async () => {
    const pipe = join(bed.temporaryDirectory(), 'pipe')
    execFileSync('mkfifo', [pipe])
    const starting = serve([process.execPath, `--env-file=${pipe}`, PROGRAM])
    await writeFile(pipe, 'ETCD_NAME=piped\n')
    expect((await starting).stderr).toContain('piped.etcd')
  })

  test.runIf(canRelaunch)("a server relaunches if Node's --env-file is a file", async () => {
    const server = await serve([process.execPath, '--env-file', script('A=b'), PROGRAM])
    expect(procFile(server, 'environ')).toContain('MALLOC_ARENA_MAX=1\0')
  })

  test.runIf(canRelaunch)(
    'a server relaunches only once, even if its variables get lost',
    async () => {
      const program = copyOfProgram()
      const command = join(program, '../command.js')
      const loss = `delete process.env.MALLOC_ARENA_MAX; console.log('loaded');`
      fs.writeFileSync(command, loss + fs.readFileSync(command, 'utf8'))
      const server = await serve([process.execPath, program])
      await server.stop()
      expect(String(server.stdout)).toBe('loaded\nloaded\n')
    },
  )

  test.runIf(hasNamespaces)('the first process of a container stops while it loads', async () => {
    const program = copyOfProgram()
    const command = join(program, '../command.js')
    const signal = `if (!process.env.MALLOC_ARENA_MAX) process.kill(1, 'SIGTERM');`
    fs.writeFileSync(command, signal + fs.readFileSync(command, 'utf8'))
    const child = spawn(['unshare', ...NEW_PIDS, process.execPath, program, ...URLS])
    expect([0, 143]).toContain((await child.waitForExit()).code)
  })

  describe('the launcher', () => {
    const launcher = (): string => installLauncher(bed.temporaryDirectory())

    test("starts a server once with its whole limit, and hides its settings from a command's child", async () => {
      const cwd = bed.temporaryDirectory()
      const server = await serve([launcher(), '--memory-limit=1GiB'], { cwd })
      expect(server.stderr).toContain('may take 696 MiB, limited by --memory-limit')
      expect(procFile(server, 'environ')).not.toContain('_QUORATE_RELAUNCHED=')
      const lock = [launcher(), '--endpoints=unix://client:1', ...PATIENT_FLAGS, 'lock', 'a', 'env']
      const variables = await outputOf(lock, { cwd })
      expect(variables).toContain('ETCD_LOCK_KEY=')
      expect(variables).not.toMatch(/^(MALLOC_|_QUORATE)/m)
    })

    test("keeps the user's own settings", async () => {
      const env = { NODE_OPTIONS: '--max-old-space-size=100', MALLOC_ARENA_MAX: '3' }
      const server = await serve([launcher()], { env })
      expect(server.stderr).toContain("limited by Node's heap")
      expect(procFile(server, 'environ')).toContain('MALLOC_ARENA_MAX=3\0')
    })

    test.runIf(hasNamespaces)('starts a server once in a small container', async () => {
      const limit = `mount -t tmpfs none /sys/fs/cgroup; echo ${2 ** 27} > /sys/fs/cgroup/memory.max`
      const container = [
        'unshare',
        '--map-root-user',
        '--mount',
        'sh',
        '-ec',
        `${limit}; exec "$@"`,
      ]
      const server = await serve([...container, 'sh', launcher(), '--memory-budget=128MiB'])
      expect(procFile(server, 'environ')).toContain('MALLOC_MMAP_THRESHOLD_=65536\0')
      expect(procFile(server, 'cmdline')).toContain('--max-semi-space-size=1\0')
      expect(procFile(server, 'environ')).not.toContain('_QUORATE_RELAUNCHED=')
    })

    test.runIf(canRelaunch)('lets a server with a tight budget relaunch', async () => {
      const server = await serve([launcher(), '--memory-budget=128MiB'])
      expect(procFile(server, 'environ')).toContain('MALLOC_MMAP_THRESHOLD_=65536\0')
      expect(procFile(server, 'environ')).toContain('MALLOC_ARENA_MAX=1\0')
      expect(procFile(server, 'environ')).toContain('--max-semi-space-size=1\0')
    })
  })
})
