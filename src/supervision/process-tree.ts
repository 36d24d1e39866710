/**
 * Finds the processes of a program: its descendants, and the members of the sessions that it and
 * they have started. Without /proc, it finds only the program's process group, or else the program.
 */

import { findProcess, hasVariable, listProcesses, type ProcessEntry } from './process-table.ts'

/** A negative `pid` stands for a process group whose members /proc does not show. */
export type TreeMember = Pick<ProcessEntry, 'pid' | 'name' | 'group' | 'ignoredSignals'>

/** In the command's own session, only an inherited variable shows whose child an orphan was. */
export interface JobMark {
  readonly session: number | undefined
  /** As `NAME=value`. */
  readonly variable: string
}

/** `refused` means that the target belongs to another user. */
export type Delivery = 'sent' | 'refused' | 'gone'

/** A negative `target` is a process group. Signal 0 only tests whether a signal could be sent. */
export function sendSignal(target: number, signal: NodeJS.Signals | 0): Delivery {
  try {
    process.kill(target, signal)
    return 'sent'
  } catch (error) {
    return (error as NodeJS.ErrnoException).code === 'EPERM' ? 'refused' : 'gone'
  }
}

export class ProcessTree {
  readonly program: number
  readonly #mark: JobMark | undefined
  /**
   * The sessions that belong to the tree, and the start time of each process in the last scan. They
   * are remembered because a child cannot be found through a parent that has exited.
   */
  #sessions: Set<number>
  #known: Map<number, number | undefined>

  constructor(program: number, mark?: JobMark) {
    this.program = program
    this.#mark = mark
    this.#sessions = new Set([program])
    this.#known = new Map([[program, findProcess(program)?.startTime]])
  }

  running(): TreeMember[] {
    const { program } = this
    const table = listProcesses()
    const members: TreeMember[] = this.#trace(table).filter(({ hasExited }) => !hasExited)
    if (table.some(({ pid, group }) => pid === program || group === program)) return members
    // There may be no /proc, or its mount option `hidepid` may hide other users' processes.
    const pid = [-program, program].find((target) => sendSignal(target, 0) !== 'gone')
    if (pid === undefined) return members
    return [...members, { pid, name: 'the program', group: program, ignoredSignals: 0 }]
  }

  /** Returns the processes that were running. Repeat it, because one may fork after the scan. */
  kill(): TreeMember[] {
    const members = this.running()
    if (members.some(({ group }) => group === this.program)) sendSignal(-this.program, 'SIGKILL')
    for (const { pid } of members) sendSignal(pid, 'SIGKILL')
    return members
  }

  #trace(table: readonly ProcessEntry[]): ProcessEntry[] {
    const members = new Map<number, ProcessEntry>()
    const marked = new Set(table.filter((entry) => this.#isMarked(entry)))
    const isNewMember = (entry: ProcessEntry): boolean =>
      !members.has(entry.pid) &&
      (this.#sessions.has(entry.session) ||
        members.has(entry.parent) ||
        marked.has(entry) ||
        this.#known.get(entry.pid) === entry.startTime)
    for (let found = table.find(isNewMember); found; found = table.find(isNewMember)) {
      members.set(found.pid, found)
      if (found.session === found.pid) this.#sessions.add(found.session)
    }
    // Empty sessions are forgotten, because the kernel may reuse their IDs.
    const inUse = new Set([...members.values()].map(({ session }) => session))
    this.#sessions = new Set([...this.#sessions].filter((session) => inUse.has(session)))
    this.#known = new Map([...members.values()].map(({ pid, startTime }) => [pid, startTime]))
    return [...members.values()]
  }

  #isMarked({ pid, session }: ProcessEntry): boolean {
    return this.#mark?.session === session && hasVariable(pid, this.#mark.variable)
  }
}
