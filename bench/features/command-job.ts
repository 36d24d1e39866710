/** Runs a command line in bash, and measures the process that it starts. */

import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { cleanEnvironment } from '../../test/support/processes/child-process.ts'
import { occurrences } from './job.ts'
import type { Expected, Job, Outcome, Reach, Site } from './job.ts'

interface Manner {
  /** The exit code, if it is not 0. */
  readonly exits?: number
  /** The command runs until it is interrupted, which happens once it has printed its result. */
  readonly isEndless?: boolean
  /** The command calls no server. If etcd has it, it is in etcdutl. */
  readonly isOffline?: boolean
}

/**
 * Node does not report what a child has used. GNU time gives the peak memory, and bash's `times`
 * the CPU time in milliseconds, where GNU time has only hundredths of a second.
 */
const scriptOf = (line: string): string =>
  `trap : INT; command time -qf %M -o peak "$@" ${line}; code=$?; times >&3; exit $code`

export function command(line: string, reach: Reach, expected: Expected, manner: Manner = {}): Job {
  return {
    name: line,
    reach,
    expected,
    isOffline: manner.isOffline === true,
    run: (site) => runLine(site, line, manner, manner.isEndless === true ? expected : undefined),
  }
}

export async function runLine(
  site: Site,
  line: string,
  { exits = 0, isOffline = false }: Manner = {},
  stopsAt?: Expected,
): Promise<Outcome> {
  const program = site.programs[isOffline ? 'offline' : 'online']
  const child = spawn('bash', ['-c', scriptOf(line), 'bash', ...program], {
    cwd: site.folder,
    env: environmentOf(site, isOffline),
    stdio: ['ignore', 'pipe', 'pipe', 'pipe'],
    // In a group of its own, the command gets the signals that bash and time do not pass on.
    detached: true,
  })
  const kill = (): void => void process.kill(-child.pid!, 'SIGKILL')
  process.on('exit', kill)
  const texts = ['', '', '', '']
  for (const fd of [1, 2, 3]) child.stdio[fd]!.on('data', (bytes) => (texts[fd] += String(bytes)))
  let isStopped = false
  const hasEnough = stopsAt === undefined ? () => false : lineCounter(stopsAt)
  const onOutput = (bytes: Buffer): void => {
    if (!isStopped && hasEnough(String(bytes))) isStopped = process.kill(-child.pid!, 'SIGINT')
  }
  for (const stream of [child.stdout, child.stderr]) stream!.on('data', onOutput)
  const [code] = await once(child, 'close')
  process.off('exit', kill)
  const [, stdout = '', stderr = '', usage = ''] = texts
  if (!isStopped && code !== exits)
    throw new Error(`exit code ${code}: ${(stderr || stdout).trim().slice(-300)}`)
  const peakBytes = Number(readFileSync(join(site.folder, 'peak'), 'latin1')) * 1024
  return { result: stdout + stderr, client: { cpuMs: childrenMs(usage), peakBytes } }
}

function environmentOf({ endpoint, spareEndpoint, folder, variables }: Site, isOffline: boolean) {
  return cleanEnvironment({
    ...variables,
    // An offline command fails if it calls a server after all.
    ETCDCTL_ENDPOINTS: isOffline ? `unix://${join(folder, 'no-server')}` : endpoint,
    SERVER: endpoint,
    SPARE: spareEndpoint,
    // Contexts stay out of the user's own.
    XDG_CONFIG_HOME: folder,
    LC_ALL: 'C.UTF-8',
  })
}

/** Returns a function that takes each piece of the output, and says if the result is complete. */
function lineCounter(expected: Expected): (piece: string) => boolean {
  const [text, times] = typeof expected === 'object' ? expected : [String(expected), 1]
  let rest = ''
  let count = 0
  return (piece) => {
    const all = rest + piece
    const end = all.lastIndexOf('\n') + 1
    count += occurrences(all.slice(0, end), text)
    rest = all.slice(end)
    return count >= times
  }
}

/** The last line of `times` has the children's user and system time: "0m0.092s 0m0.016s". */
function childrenMs(times: string): number {
  const spans = [...times.matchAll(/(\d+)m([\d.]+)s/g)].slice(-2)
  return spans.reduce((sum, [, min, s]) => sum + Number(min) * 60_000 + Number(s) * 1000, 0)
}
