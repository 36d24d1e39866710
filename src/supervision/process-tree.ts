/**
 * The processes of a program that leads its own session. On Linux that includes children that have
 * left its process group, as `timeout` and `setsid` do. Elsewhere it is the group alone.
 */

import { readdirSync, readFileSync, readlinkSync } from 'node:fs'

interface ProcessEntry {
  readonly pid: number
  readonly parent: number
  readonly group: number
  readonly session: number
}

export class ProcessTree {
  readonly #leader: number
  /** Remembered between scans, because a child cannot be traced once its parent has exited. */
  #sessions: Set<number>

  constructor(leader: number) {
    this.#leader = leader
    this.#sessions = new Set([leader])
  }

  isRunning(): boolean {
    return this.#groups().length > 0
  }

  signal(signal: NodeJS.Signals): void {
    for (const group of this.#groups()) signalGroup(group, signal)
  }

  #groups(): number[] {
    if (!hasOwnProc()) return signalGroup(this.#leader, 0) ? [this.#leader] : []
    const all = runningProcesses()
    const members = new Map<number, ProcessEntry>()
    const isNewMember = ({ pid, parent, session }: ProcessEntry): boolean =>
      !members.has(pid) && (this.#sessions.has(session) || members.has(parent))
    for (let found = all.find(isNewMember); found; found = all.find(isNewMember)) {
      members.set(found.pid, found)
      this.#sessions.add(found.session)
    }
    // The ID of an empty session may be reused.
    this.#sessions = new Set([...members.values()].map(({ session }) => session))
    return [...new Set([...members.values()].map(({ group }) => group))]
  }
}

/** Returns whether the group exists. It may belong to another user, and then ignores us. */
export function signalGroup(group: number, signal: NodeJS.Signals | 0): boolean {
  try {
    return process.kill(-group, signal)
  } catch (error) {
    return (error as NodeJS.ErrnoException).code === 'EPERM'
  }
}

/** The /proc of another PID namespace has IDs that mean other processes here. */
function hasOwnProc(): boolean {
  try {
    return readlinkSync('/proc/self') === String(process.pid)
  } catch {
    return false
  }
}

function runningProcesses(): ProcessEntry[] {
  return readdirSync('/proc').flatMap((name) => (/^\d+$/.test(name) ? (entryOf(name) ?? []) : []))
}

/** Skips zombies, which may stay forever in a container without an init process. */
function entryOf(pid: string): ProcessEntry | undefined {
  try {
    const stat = readFileSync(`/proc/${pid}/stat`, 'latin1')
    const [state, parent, group, session] = stat.slice(stat.lastIndexOf(')') + 2).split(' ')
    if (state === 'Z') return undefined
    return {
      pid: Number(pid),
      parent: Number(parent),
      group: Number(group),
      session: Number(session),
    }
  } catch {
    // It has exited since the listing.
    return undefined
  }
}
