/**
 * Programs under `lock` and `service run`. Every kind of program meets every ending, with a sampled
 * command and a sampled way to start that command. An answer is the exit code, and the set of
 * things that have worked.
 */

import {
  chmodSync,
  existsSync,
  readdirSync,
  readFileSync,
  readlinkSync,
  realpathSync,
  writeFileSync,
} from 'node:fs'
import { join } from 'node:path'
import fc from 'fast-check'
import { PATIENT_TIMEOUTS } from '../support/patience.ts'
import { Child } from '../support/processes/child-process.ts'
import { installLauncher } from '../support/processes/launcher.ts'
import type { TestBed } from '../support/processes/test-bed.ts'
import { findProgram } from '../support/programs/programs.ts'
import { asSudoer, SUDO_NEEDS } from '../support/programs/sudo.ts'
import { until } from '../support/until.ts'
import type { Answer, Surface } from './comparison.ts'
import { Member } from './member.ts'

const SIGRTMIN = 34
const HELPERS = 3
const JOB = ['perl', join(import.meta.dirname, 'job.pl')]

/** Shell lines that start the command in "$@". `report` records the command's exit code. */
const WAYS = {
  'on a terminal': 'report "$@"',
  'in a pipe': 'echo input | report "$@" | cat',
  'with &': 'report "$@" & wait',
  'under nohup': 'report nohup "$@"',
  'under setsid': 'report setsid "$@"',
  'under npm': 'report npm start --silent --no-update-notifier --logs-max=0 -- "$@"',
  'under sudo': 'report sudo -E "$@"',
  'with sudo in the program': 'report "$@"',
  'as process 1': 'report unshare --pid --fork --mount-proc setsid "$@"',
}

const COMMANDS = {
  lock: ['lock', '--ttl=600'],
  'lock --stop-on-loss': ['lock', '--ttl=600', '--stop-on-loss'],
  'service run': ['service', 'run', '--ttl=600s', '--port=1'],
  'service run --drain': ['service', 'run', '--ttl=600s', '--port=1', '--drain=10ms'],
}

/** A server handles stop signals, and has helpers in the background. */
const PROGRAMS = {
  'a plain job': JOB,
  'a server that exits with 0': [...JOB, 'exit=0', 'helpers=1'],
  'a server that exits with 143': [...JOB, 'exit=143', 'helpers=1'],
  'a job that starts a process group': [...JOB, 'exit=3', 'group=1'],
  'a job under setsid': ['setsid', ...JOB, 'exit=3'],
  'a job under timeout': ['timeout', '1000', ...JOB, 'exit=3'],
  'a job under a shell': ['sh', '-c', '"$@"; exit $?', 'sh', ...JOB, 'exit=3'],
}

const ENDINGS = {
  'it finishes': { target: 'nobody' },
  'its key is deleted': { target: 'key' },
  'it gets a real-time signal': { target: 'job', signal: SIGRTMIN },
  'the command gets SIGTERM': { target: 'command', signal: 'SIGTERM' },
  'the group gets SIGTERM': { target: 'group', signal: 'SIGTERM' },
  'the group gets SIGINT': { target: 'group', signal: 'SIGINT' },
  'the group gets SIGHUP': { target: 'group', signal: 'SIGHUP' },
} as const

interface Case {
  readonly way: keyof typeof WAYS
  readonly command: keyof typeof COMMANDS
  readonly program: keyof typeof PROGRAMS
  readonly ending: keyof typeof ENDINGS
}

const namesOf = <Table extends object>(table: Table) => Object.keys(table) as (keyof Table)[]

const cases = namesOf(PROGRAMS).flatMap((program) =>
  namesOf(ENDINGS).map((ending) =>
    fc
      .record({
        way: fc.constantFrom(...namesOf(WAYS)),
        command: fc.constantFrom(...namesOf(COMMANDS), 'service run', 'service run'),
      })
      .map((start): Case => ({ ...start, program, ending }))
      .filter(hasOneOutcome),
  ),
)

export const JOBS: Surface<readonly Case[]> = {
  name: 'jobs',
  needs: [...SUDO_NEEDS, ...['perl', 'script', 'setsid', 'npm'].map(findProgram)],
  inputs: { of: fc.tuple(...cases), count: 1 },
  async ask(build, table, bed) {
    const member = await Member.start(build, bed)
    const launcher = installLauncher(bed.temporaryDirectory(), build.folder)
    const answers: Answer[] = []
    for (const [index, one] of table.entries()) {
      using run = new Run(one, `job${index}x`, member, launcher, bed)
      const question = `${one.command}, ${one.way}, of ${one.program}: ${one.ending}`
      answers.push({ kind: one.program, question, ...(await run.answer()) })
    }
    return answers
  },
}

/** Leaves out the cases that are a race in either build. */
function hasOneOutcome({ way, program, ending }: Case): boolean {
  const { target } = ENDINGS[ending]
  // The version of sudo decides whether a user may signal it.
  if (way === 'with sudo in the program') return target === 'nobody' || target === 'job'
  // 0.10.0 loses track of a job under setsid, and exits. As process 1, it first adopts the job, so
  // for a moment it seems to supervise it.
  if (way === 'as process 1' && program === 'a job under setsid') return false
  // The exit of process 1 kills the job, which may not have noted its signal yet.
  if (way === 'as process 1') return program !== 'a job under a shell' || target !== 'group'
  // `timeout` undoes `nohup`.
  return !(isIgnoredHangUp(way, ending) && program === 'a job under timeout')
}

function isIgnoredHangUp(way: Case['way'], ending: Case['ending']): boolean {
  return way === 'under nohup' && ending === 'the group gets SIGHUP'
}

/** Whether the command is meant to end the job. If not, the job is told to finish. */
function isStoppedByCommand({ way, command, ending }: Case): boolean {
  const { target } = ENDINGS[ending]
  if (target === 'key') return command.startsWith('lock')
  return target !== 'nobody' && !isIgnoredHangUp(way, ending)
}

interface Process {
  readonly pid: number
  readonly parent: number
  readonly group: number
  readonly words: string
}

/** One case with one build. Its processes are those that work in its folder. */
class Run implements Disposable {
  readonly #case: Case
  readonly #name: string
  readonly #member: Member
  readonly #folder: string
  readonly #shell: Child

  constructor(one: Case, name: string, member: Member, launcher: string, bed: TestBed) {
    this.#case = one
    this.#name = name
    this.#member = member
    this.#folder = realpathSync(bed.temporaryDirectory())
    chmodSync(this.#folder, 0o777)
    const words = [
      ...[launcher, ...COMMANDS[one.command], `--endpoints=${member.server.endpoint}`],
      ...[one.command.startsWith('lock') ? name : `--name=${name}`, '--'],
      ...(one.way === 'with sudo in the program' ? ['sudo', '-E'] : []),
      ...PROGRAMS[one.program],
    ]
    this.#write('package.json', JSON.stringify({ scripts: { start: 'exec' } }))
    // The last line keeps a terminal open.
    this.#write(
      'start',
      `report() { trap : HUP INT TERM; "$@"; echo $? >exit; }
      set -- ${words.map((word) => `'${word}'`).join(' ')}
      ${WAYS[one.way]}
      exec sleep 1000`,
    )
    const user = one.way.includes('sudo') ? asSudoer(bed.temporaryDirectory()) : []
    const start =
      one.way === 'on a terminal'
        ? ['script', '-qc', 'exec sh start', '/dev/null']
        : ['sh', 'start']
    const env = { ...PATIENT_TIMEOUTS, SHELL: '/bin/sh' }
    const options = { cwd: this.#folder, env, stdin: '', holdsStdin: true }
    this.#shell = bed.track(new Child('setsid', [...user, ...start], options))
  }

  async answer(): Promise<Pick<Answer, 'value' | 'isRefusal'>> {
    await this.#until('the job runs', async () => this.#hasExited() || (await this.#isReady()))
    const [command, job] = [this.#command(), this.#processes().find(({ words }) => words === 'job')]
    if (command === undefined || job === undefined || !this.#descends(job, command))
      return { value: 'the job does not run under the command', isRefusal: true }
    await this.#end(command, job)
    // A command that says that it waits for the helpers would wait forever.
    const waits = (): boolean => this.#shell.output.includes('waiting for')
    if (isStoppedByCommand(this.#case))
      await this.#until('the command exits', () => this.#hasExited() || waits())
    this.#write('finish', '')
    const isOver = (): boolean =>
      this.#hasExited() &&
      this.#command() === undefined &&
      !this.#processes().some(({ words }) => /^(job|helper)/.test(words))
    await this.#until('all have exited', isOver)
    // The exit of process 1 kills the helpers, which may or may not have finished by then.
    const ignored = this.#case.way === 'as process 1' ? /^$|is ready|^helper/ : /^$|is ready/
    const lines = this.#read('log').split('\n')
    const worked = new Set(lines.filter((line) => !ignored.test(line)))
    if ((await this.#key()) === undefined) worked.add('the key is gone')
    // These parents repeat a signal to the group, and the copy may hit the command as it exits.
    const isRepeated =
      /under (npm|sudo)/.test(this.#case.way) && this.#case.ending.includes('group')
    return { value: { worked, exit: isRepeated ? undefined : Number(this.#read('exit')) } }
  }

  [Symbol.dispose](): void {
    for (const { pid } of this.#processes()) signal(pid, 'SIGKILL')
  }

  async #end(command: Process, job: Process): Promise<void> {
    const ending = ENDINGS[this.#case.ending]
    if (ending.target === 'key')
      await this.#member.call('kv/deleterange', { key: await this.#key() })
    else if (ending.target !== 'nobody') {
      const targets = { job: job.pid, command: command.pid, group: -command.group }
      signal(targets[ending.target], ending.signal)
    }
  }

  async #isReady(): Promise<boolean> {
    const count = PROGRAMS[this.#case.program].includes('helpers=1') ? 1 + HELPERS : 1
    const ready = this.#read('log').match(/is ready/g) ?? []
    return ready.length === count && (await this.#key()) !== undefined
  }

  #hasExited(): boolean {
    return this.#read('exit') !== ''
  }

  /** Returns the key of the lock or of the service's entry, in base64. */
  async #key(): Promise<string | undefined> {
    const all = { key: btoa('\0'), range_end: btoa('\0'), keys_only: true }
    const { kvs = [] } = (await this.#member.call('kv/range', all)) as { kvs?: { key: string }[] }
    return kvs.find(({ key }) => atob(key).includes(this.#name))?.key
  }

  #command(): Process | undefined {
    return this.#processes().find(({ words }) => /^\S+node \S+index\.js /.test(words))
  }

  #descends({ parent }: Process, ancestor: Process): boolean {
    const next = this.#processes().find(({ pid }) => pid === parent)
    return parent === ancestor.pid || (next !== undefined && this.#descends(next, ancestor))
  }

  #processes(): Process[] {
    return readdirSync('/proc').flatMap((name) => {
      try {
        if (!/^\d+$/.test(name) || readlinkSync(`/proc/${name}/cwd`) !== this.#folder) return []
        const stat = readFileSync(`/proc/${name}/stat`, 'utf8')
        const [, parent = 0, group = 0] = stat
          .slice(stat.lastIndexOf(')') + 2)
          .split(' ')
          .map(Number)
        const words = readFileSync(`/proc/${name}/cmdline`, 'utf8').replaceAll('\0', ' ').trim()
        return { pid: Number(name), parent, group, words }
      } catch {
        // The process has exited.
        return []
      }
    })
  }

  async #until(what: string, isMet: () => boolean | Promise<boolean>): Promise<void> {
    await until(what, isMet).catch((error: unknown) => {
      throw new Error(`${JSON.stringify(this.#case)}\n${this.#shell.output}`, { cause: error })
    })
  }

  #read(name: string): string {
    const path = join(this.#folder, name)
    return existsSync(path) ? readFileSync(path, 'utf8') : ''
  }

  #write(name: string, text: string): void {
    writeFileSync(join(this.#folder, name), text)
  }
}

function signal(target: number, name: string | number): void {
  try {
    process.kill(target, name)
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code !== 'ESRCH') throw error
  }
}
