/**
 * A program that gets its signals through this process, so that a command can prepare for a stop.
 *
 * By default it runs in its own session, out of reach of Ctrl-C and of signals to our process group.
 * Each signal is passed on once, to the processes that it would have reached otherwise:
 *
 *     sent to                          witnessed          passed on to
 *     this process                     nowhere            the program
 *     our group, as by Ctrl-C          in our group       the program's group
 *     all processes, as by systemd     in another session nobody: the program has it already
 *
 * A wrapper such as `npm start` may die of a stop signal without passing it on. So the processes that
 * a stopped program leaves behind get SIGTERM, unless the signal has reached them already.
 */

import { spawnSync, type ChildProcess } from 'node:child_process'
import { MONOTONIC_CLOCK } from '../client/locks/alarm-clock.ts'
import { onAbort, sleep } from '../client/signals.ts'
import { ProcessTree, signalGroup } from './process-tree.ts'
import { startProgram, type ProgramOptions } from './program.ts'
import { SignalWitness } from './signal-witness.ts'

const STOP_SIGNALS = ['SIGINT', 'SIGTERM'] as const
/** A program may survive these: it reloads, reopens its logs, or prints its threads. */
const OTHER_SIGNALS = ['SIGHUP', 'SIGQUIT', 'SIGUSR1', 'SIGUSR2', 'SIGALRM'] as const
const WITNESSED = [...STOP_SIGNALS, ...OTHER_SIGNALS]
/** Only a parent is notified of an exit, so the program's children are polled. */
const POLL_MS = { first: 10, longest: 640 }

export interface Supervision extends ProgramOptions {
  /** Leaves the program in our session, where it can open /dev/tty but gets Ctrl-C directly. */
  readonly keepsTerminal?: boolean | undefined
  /** Stop signals go to all of the program's children too, and it ends with the last of them. */
  readonly includesChildren?: boolean
  /** Runs at the first stop signal, which waits for it. A second one aborts `hurry`. */
  readonly beforeStop?: (hurry: AbortSignal) => Promise<void>
  /** Runs after Ctrl-Z and `fg`, while the program is still suspended. */
  readonly beforeResume?: () => void
}

export class SupervisedProgram {
  /** The exit code as a shell reports it. Rejects if the program cannot start. */
  readonly exitCode: Promise<number>
  readonly #options: Supervision
  readonly #isWindows = process.platform === 'win32'
  readonly #child: ChildProcess
  /** Undefined if the program shares our session. */
  readonly #tree: ProcessTree | undefined
  readonly #groupWitness: SignalWitness | undefined
  readonly #outsideWitness: SignalWitness | undefined
  readonly #listeners = new Map<NodeJS.Signals, () => void>()
  /** Stop signals that wait for `beforeStop`. */
  readonly #held = new Set<NodeJS.Signals>()
  readonly #hurry = new AbortController()
  readonly #closed = new AbortController()
  #prepared: Promise<void> | undefined
  #interrupts = 0
  /** Whether a stop signal has reached the program, but none has reached its children. */
  #areChildrenSpared: boolean | undefined
  /** Children are awaited only after SIGTERM, because a shell's background jobs ignore SIGINT. */
  #isTerminated = false

  /** Starts the program. Call `close` once it has ended. */
  constructor(command: readonly string[], options: Supervision) {
    this.#options = options
    // On Windows, a detached program would lose the console.
    const hasOwnSession = !this.#isWindows && options.keepsTerminal !== true
    if (!this.#isWindows)
      this.#groupWitness = new SignalWitness(WITNESSED, { hasOwnSession: false })
    if (hasOwnSession) this.#outsideWitness = new SignalWitness(WITNESSED, { hasOwnSession })
    this.#listen(hasOwnSession)
    try {
      const { child, exitCode } = startProgram(command, options, hasOwnSession)
      this.#child = child
      this.exitCode = exitCode.then((code) => this.#afterChildren().then(() => code))
    } catch (error) {
      void this.close()
      throw error
    }
    if (hasOwnSession && this.#child.pid !== undefined) {
      this.#tree = new ProcessTree(this.#child.pid)
      // SIGKILL cannot be passed on, and must not leave the program behind.
      this.#outsideWitness?.guard(this.#child.pid)
    }
  }

  get hasStarted(): boolean {
    return this.#child.pid !== undefined
  }

  /** Sends SIGTERM to the program and its children, and SIGKILL to those that outlast `graceMs`. */
  terminate(graceMs: number): void {
    if (graceMs <= 0) return void this.#kill()
    const killMs = MONOTONIC_CLOCK.nowMs() + graceMs
    onAbort(
      this.#closed.signal,
      MONOTONIC_CLOCK.at(killMs, () => void this.#kill()),
    )
    this.#signalAll('SIGTERM')
  }

  /** Ends the witnesses, and gives the signals back to this process. */
  async close(): Promise<void> {
    this.#closed.abort()
    this.#hurry.abort()
    await Promise.all([this.#groupWitness?.close(), this.#outsideWitness?.close()])
    for (const [signal, listener] of this.#listeners) process.off(signal, listener)
  }

  #listen(hasOwnSession: boolean): void {
    for (const signal of STOP_SIGNALS) this.#listeners.set(signal, () => void this.#stop(signal))
    for (const signal of OTHER_SIGNALS) this.#listeners.set(signal, () => void this.#relay(signal))
    if (hasOwnSession) {
      this.#listeners.set('SIGWINCH', () => this.#signalGroup('SIGWINCH'))
      this.#listeners.set('SIGTSTP', this.#suspend)
    }
    for (const [signal, listener] of this.#listeners) process.on(signal, listener)
  }

  /** A repeat of a signal that is still held only shortens the wait. */
  async #stop(signal: NodeJS.Signals): Promise<void> {
    if (this.#prepared !== undefined) this.#hurry.abort()
    this.#prepared ??= this.#options.beforeStop?.(this.#hurry.signal)
    if (this.#held.has(signal)) return
    this.#held.add(signal)
    await this.#prepared
    this.#held.delete(signal)
    await this.#relay(signal, true)
  }

  async #relay(signal: NodeJS.Signals, isStop = false): Promise<void> {
    const [wasForGroup, wasForAll] = await Promise.all([
      this.#groupWitness?.hasReceived(signal),
      this.#outsideWitness?.hasReceived(signal),
    ])
    // Windows gives Ctrl-C to the whole console and can only kill, so that waits for a second one.
    const wasForConsole = this.#isWindows && signal === 'SIGINT' && this.#interrupts++ === 0
    // A program in our session may have left our group, as `timeout` does.
    const hasArrived = this.#tree
      ? wasForAll
      : (wasForGroup && !this.#leadsGroup()) || wasForConsole
    const includesChildren = isStop && this.#options.includesChildren
    this.#isTerminated ||= signal === 'SIGTERM'
    if (isStop && this.#areChildrenSpared !== false)
      this.#areChildrenSpared = !(hasArrived || includesChildren || wasForGroup)
    if (hasArrived || this.#closed.signal.aborted) return
    if (includesChildren) this.#signalAll(signal)
    else if (wasForGroup) this.#signalGroup(signal)
    else this.#child.kill(signal)
  }

  readonly #suspend = (): void => {
    // The kernel discards SIGTSTP for a group that has no parent in its session.
    this.#tree?.signal('SIGSTOP')
    process.off('SIGTSTP', this.#suspend)
    // Without a listener, this call returns only when the shell continues us.
    process.kill(process.pid, 'SIGTSTP')
    process.on('SIGTSTP', this.#suspend)
    this.#options.beforeResume?.()
    this.#tree?.signal('SIGCONT')
  }

  /** Repeats, because a child may start a new group between a scan and the signal. */
  async #kill(): Promise<void> {
    while (!this.#closed.signal.aborted) {
      this.#signalAll('SIGKILL')
      await sleep(POLL_MS.longest, this.#closed.signal)
    }
  }

  #leadsGroup(): boolean {
    return this.#child.pid !== undefined && signalGroup(this.#child.pid, 0)
  }

  #signalGroup(signal: NodeJS.Signals): void {
    if (this.#child.pid !== undefined) signalGroup(this.#child.pid, signal)
  }

  #signalAll(signal: NodeJS.Signals): void {
    if (!this.hasStarted) return
    if (this.#tree) return this.#tree.signal(signal)
    if (this.#isWindows && this.#child.exitCode === null) {
      spawnSync('taskkill', ['/pid', String(this.#child.pid), '/t', '/f'], { stdio: 'ignore' })
    }
    this.#child.kill(signal)
  }

  async #afterChildren(): Promise<void> {
    if (this.#areChildrenSpared) this.#tree?.signal('SIGTERM')
    const areTerminated = this.#areChildrenSpared === true || this.#isTerminated
    const mustWait = (): boolean =>
      this.#options.includesChildren ?? (areTerminated && !this.#hurry.signal.aborted)
    for (let pauseMs = POLL_MS.first; mustWait() && this.#tree?.isRunning(); pauseMs *= 2) {
      if (pauseMs === POLL_MS.longest)
        process.stderr.write("quorate: waiting for the program's children to exit\n")
      await sleep(Math.min(pauseMs, POLL_MS.longest))
    }
  }
}
