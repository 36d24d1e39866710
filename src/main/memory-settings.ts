/**
 * V8 and glibc read their memory settings only when a process starts. So a server starts once more
 * with them, in place: it keeps its process id, its command line and its standard streams. Node
 * offers that from release 22.15.
 */

import { existsSync, readdirSync, readFileSync, readlinkSync, realpathSync } from 'node:fs'
import { dirname } from 'node:path'
import { fileURLToPath } from 'node:url'
import { setFlagsFromString } from 'node:v8'
import { heapLimitBytes } from '../config/heap-limit.ts'
import { heapBytesForKeys, heapFlagFor, type MemoryBudget } from '../config/memory-budget.ts'

type Environment = Readonly<Record<string, string | undefined>>
type Execve = (file: string, words: readonly string[], env: Environment) => never

const MIB = 1024 * 1024
const MARK = '_QUORATE_RELAUNCHED'
const OWN_FILE = /^(anon_inode:|\/dev\/(null|u?random)$)/
const O_CLOEXEC = 0o2000000
const HEAP_FLAG = /--max[-_](old[-_]space|heap)[-_]size/
/** Below this budget, a member gives up some speed for memory. */
const TIGHT_BYTES = 512 * MIB

type Budget = Pick<MemoryBudget, 'totalBytes' | 'keyBytes'>

/** Returns the variables that the process lacks. The user's own settings stay. */
export function missingSettings(
  env: Environment,
  nodeFlags: readonly string[],
  { totalBytes, keyBytes }: Budget,
  heapBytes: number,
): Record<string, string> {
  // By default each of some twenty threads keeps what it has freed, and so do large buffers.
  const isTight = totalBytes < TIGHT_BYTES
  const allocator = {
    MALLOC_ARENA_MAX: '1',
    MALLOC_MMAP_THRESHOLD_: String(isTight ? MIB / 16 : 2 * MIB),
    MALLOC_TRIM_THRESHOLD_: String(isTight ? MIB / 8 : 8 * MIB),
  }
  const missing = Object.fromEntries(Object.entries(allocator).filter(([name]) => !(name in env)))
  const { NODE_OPTIONS = '' } = env
  const wantedBytes = heapBytesForKeys(keyBytes)
  if (wantedBytes <= heapBytes || HEAP_FLAG.test([NODE_OPTIONS, ...nodeFlags].join()))
    return missing
  return { ...missing, NODE_OPTIONS: `${NODE_OPTIONS} ${heapFlagFor(keyBytes)}`.trim() }
}

/** Node 24's TurboFan takes up to 10 MiB for one function. Maglev still optimizes the code. */
export function spareCompilerMemory(budgetBytes: number): void {
  const major = Number(process.versions.node.split('.')[0])
  if (major >= 24 && budgetBytes < TIGHT_BYTES) setFlagsFromString('--no-turbofan')
}

/** Returns only if the process goes on as it is. Call it before anything is opened or printed. */
export function relaunchWithSettings(budget: Budget): void {
  if (MARK in process.env) {
    // The flag would override the limits of the server's other threads.
    return setFlagsFromString('--max-old-space-size=0')
  }
  const { execve } = process as { execve?: Execve }
  const missing = missingSettings(process.env, process.execArgv, budget, heapLimitBytes())
  if (execve === undefined || Object.keys(missing).length === 0) return
  try {
    if (!isOwnProcess() || hasInheritedFiles(filesClosedByExec())) return
    const words = readFileSync('/proc/self/cmdline', 'utf8').split('\0').slice(0, -1)
    execve(process.execPath, words, { ...process.env, ...missing, [MARK]: '1' })
  } catch {
    // There is no /proc, or Node's permissions forbid it. The server works without the settings.
  }
}

/** A program that imports the server must not run twice, and may have changed its title. */
function isOwnProcess(): boolean {
  const folder = dirname(fileURLToPath(import.meta.url))
  const script = realpathSync(process.argv[1] ?? '')
  return process.title === process.argv0 && [script, dirname(script)].includes(folder)
}

/** Node's own files are anonymous, or devices, or pipes with both ends in this process. */
export function hasInheritedFiles(links: readonly string[]): boolean {
  const isOwnPipe = (link: string): boolean =>
    link.startsWith('pipe:') && links.indexOf(link) !== links.lastIndexOf(link)
  return links.some((link) => !OWN_FILE.test(link) && !isOwnPipe(link))
}

/** Returns the files that a relaunch would close. Node marks most inherited ones for that. */
function filesClosedByExec(): string[] {
  return readdirSync('/proc/self/fd').flatMap((descriptor) => {
    const path = `/proc/self/fdinfo/${descriptor}`
    // The listing had one of its own.
    if (Number(descriptor) <= 2 || !existsSync(path)) return []
    const [, flags = '0'] = /^flags:\s*(\d+)/m.exec(readFileSync(path, 'latin1')) ?? []
    return parseInt(flags, 8) & O_CLOEXEC ? readlinkSync(`/proc/self/fd/${descriptor}`) : []
  })
}
