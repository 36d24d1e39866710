/**
 * Finds and signals the processes of a program that runs under a session leader: its descendants,
 * and the members of the sessions that the leader and they have started. Without /proc, it can
 * reach only the program, and the process groups that it or the leader has started.
 */

import { listProcesses, type ProcessEntry } from './process-table.ts'

/** A negative `pid` stands for a process group whose members /proc does not show. */
export type TreeMember = Pick<ProcessEntry, 'pid' | 'name' | 'group' | 'ignoresSigterm'>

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
  readonly leader: number
  readonly #program: number
  /**
   * The sessions that belong to the tree. They are remembered between scans, because a child can no
   * longer be found through its parent once that parent has exited.
   */
  #sessions: Set<number>
  /** The start time of each process in the last scan, so that an orphan stays in the tree. */
  #known = new Map<number, number>()
  /** Whether the leader has stayed in the command's group, which holds other processes too. */
  readonly #sharesGroup: boolean
  /** Remembered because the kernel may reuse the program's ID. */
  #isProgramGone = false

  constructor(leader: number, program: number) {
    this.leader = leader
    this.#program = program
    this.#sharesGroup = sendSignal(-leader, 0) === 'gone'
    // The program's ID is that of a session if the program calls setsid.
    this.#sessions = new Set([leader, program])
  }

  /** Returns the running processes, without the session leader and its signal witness. */
  running(): TreeMember[] {
    const { leader } = this
    const table = listProcesses()
    const members: TreeMember[] = this.#trace(table).filter(
      ({ pid, parent, hasExited }) =>
        !hasExited && (pid === this.#program || (pid !== leader && parent !== leader)),
    )
    // The mount option `hidepid` hides other users' processes. So if /proc shows no member of a
    // group, test with signal 0 whether the group still exists.
    for (const group of [leader, this.#program]) {
      if (table.some((entry) => entry.group === group) || sendSignal(-group, 0) === 'gone') continue
      members.push({ pid: -group, name: 'a process group', group, ignoresSigterm: false })
    }
    this.#isProgramGone ||= sendSignal(this.#program, 0) === 'gone'
    if (!this.#isProgramGone && !table.some(({ pid }) => pid === this.#program))
      members.push({
        pid: this.#program,
        name: 'the program',
        group: leader,
        ignoresSigterm: false,
      })
    return members
  }

  /**
   * Signals the running processes, and returns them. If it can, it signals whole groups, which also
   * reaches a child that was forked after the scan.
   */
  signal(signal: NodeJS.Signals): TreeMember[] {
    const members = this.running()
    if (this.#sharesGroup) {
      for (const { pid } of members) sendSignal(pid, signal)
      return members
    }
    const groups = new Set(members.map(({ group }) => group))
    // The leader's group comes last, because the leader may be the caller.
    if (groups.delete(this.leader)) groups.add(this.leader)
    for (const group of groups) sendSignal(-group, signal)
    return members
  }

  #trace(table: readonly ProcessEntry[]): ProcessEntry[] {
    const members = new Map<number, ProcessEntry>()
    const isNewMember = ({ pid, parent, session, startTime }: ProcessEntry): boolean =>
      !members.has(pid) &&
      (this.#sessions.has(session) ||
        members.has(parent) ||
        pid === this.leader ||
        this.#known.get(pid) === startTime)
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
}
