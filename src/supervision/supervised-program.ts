/**
 * A program that gets its signals through this process, so that a command can prepare for a stop.
 *
 * By default the program runs in its own session. Each signal is forwarded once, to the processes
 * that it would have reached without that session:
 *
 *     sent to                          forwarded to
 *     this process                     the program
 *     our group, as by Ctrl-C          the program's group
 *     all processes, as by systemd     nobody, because the program has it already
 */

import { spawnSync } from 'node:child_process'
import { write } from 'node:fs'
import { constants } from 'node:os'
import { MONOTONIC_CLOCK } from '../client/locks/alarm-clock.ts'
import { onAbort, sleep } from '../client/signals.ts'
import { visibleName } from '../config/texts.ts'
import type { ProgramExit, StartedProgram } from './launch.ts'
import { listProcesses } from './process-table.ts'
import { sendSignal, type TreeMember } from './process-tree.ts'
import { launchOf, startProgram, type ProgramOptions } from './program.ts'
import { startInSession, type ProgramInSession } from './session.ts'
import { SignalInbox, type Audience, type StopPreparation } from './signal-inbox.ts'
import { isStopSignal } from './signal-witness.ts'

/** Only a parent is notified of an exit, so the program's children are polled. */
const POLL_MS = { first: 10, longest: 640 }
const NAMED_PROCESSES = 5
const STDERR = 2

export interface Supervision extends ProgramOptions {
  /** The command that supervises the program, such as `lock`. A warning names it. */
  readonly commandName: string
  /** Leaves the program in our session, where it can open /dev/tty but gets Ctrl-C directly. */
  readonly keepsTerminal?: boolean | undefined
  /** Sends stop signals to the program's children too, and waits until all of them have exited. */
  readonly includesChildren?: boolean
  readonly onStart?: () => void
  readonly beforeStop?: StopPreparation
  /** Runs after Ctrl-Z and `fg`, while the program is still suspended. */
  readonly beforeResume?: () => void
}

/** On Windows, a program has no tree and needs no closing. */
type Program = StartedProgram & Partial<ProgramInSession>

type Target = Pick<TreeMember, 'pid' | 'name'>

export class SupervisedProgram {
  /** The exit code as a shell reports it. Rejects if the program cannot start. */
  readonly exitCode: Promise<number>
  /** Whether `terminate` has found any process to stop. */
  wasTerminated = false
  /** Names the processes that we were not allowed to stop, if there were any. */
  unstoppable: string | undefined
  readonly #options: Supervision
  readonly #inbox: SignalInbox
  readonly #hasOwnSession: boolean
  readonly #closed = new AbortController()
  /** The stop signals so far, by number, and whether each has reached the program's children. */
  readonly #stops = new Map<number, boolean>()
  /** The processes that were not ignoring SIGTERM when the first stop signal came. */
  #responsive: Set<number> | undefined
  #program: Program | undefined
  #hasExited = false
  /** Ctrl-Z may come after the program has started, but before we know its ID. */
  #mustSuspend = false

  /** Starts the program. Call `close` once it has ended. */
  constructor(command: readonly string[], options: Supervision) {
    this.#options = options
    this.#inbox = new SignalInbox(options.beforeStop)
    // On Windows, a detached program would lose the console.
    const isWindows = process.platform === 'win32'
    this.#hasOwnSession = !isWindows && options.keepsTerminal !== true
    if (this.#hasOwnSession) process.on('SIGTSTP', this.#suspend)
    const launch = launchOf(command, options)
    const started = isWindows ? startProgram(launch) : startInSession(launch, this.#hasOwnSession)
    this.exitCode = started.then((program) => this.#follow(program))
  }

  /**
   * Sends SIGTERM to the program and its children, and SIGKILL to those that outlast `graceMs`.
   * Call it only once the program has started.
   */
  terminate(graceMs: number): void {
    this.unstoppable = undefined
    const killMs = MONOTONIC_CLOCK.nowMs() + graceMs
    const cancel = MONOTONIC_CLOCK.at(killMs, () => void this.#kill())
    onAbort(this.#closed.signal, cancel)
    this.wasTerminated = this.#stopAll(graceMs > 0 ? 'SIGTERM' : 'SIGKILL').length > 0
  }

  /** Stops the helper processes, and removes our signal handlers. */
  async close(): Promise<void> {
    this.#closed.abort()
    process.off('SIGWINCH', this.#signalGroups).off('SIGTSTP', this.#suspend)
    await this.#program?.close?.()
    await this.#inbox.close()
  }

  async #follow(program: Program): Promise<number> {
    this.#program = program
    if (this.#hasOwnSession) process.on('SIGWINCH', this.#signalGroups)
    this.#options.onStart?.()
    if (this.#mustSuspend) this.#suspend()
    this.#inbox.deliverTo((signal, audience) => this.#forward(signal, audience))
    const exit = await program.exit
    this.#hasExited = true
    const { includesChildren } = this.#options
    if (!includesChildren) await this.#cleanUpAfterWrapper(exit)
    if (includesChildren || this.wasTerminated) await this.#waitWhile(() => true)
    return exit.code
  }

  #forward(signal: NodeJS.Signals, audience: Audience): void {
    const isStop = isStopSignal(signal)
    if (isStop) this.#recordStop(constants.signals[signal], audience)
    if (audience === 'all') return
    if (isStop && this.#options.includesChildren) this.#stopAll(signal)
    else if (audience === 'group') this.#signalGroups(signal)
    else this.#signalProgram(signal)
  }

  #recordStop(signal: number, audience: Audience): void {
    this.#stops.set(signal, audience !== 'process' || this.#stops.get(signal) === true)
    // In our session, children can be found only while their parent lives, so the tree must look.
    this.#program?.tree?.running()
    this.#responsive ??= new Set(
      listProcesses().flatMap((one) => (one.ignoresSigterm ? [] : one.pid)),
    )
  }

  /**
   * Returns the process groups that get a signal that was sent to our group. One is the session
   * leader's. The other exists only if the program has called setpgid or setsid, as `timeout` does.
   */
  #groups(): number[] {
    return [this.#program?.tree?.leader, this.#program?.pid].filter((id) => id !== undefined)
  }

  readonly #signalGroups = (signal: NodeJS.Signals): void => {
    for (const group of this.#groups()) sendSignal(-group, signal)
  }

  #signalProgram(signal: NodeJS.Signals): Target[] {
    if (this.#program === undefined || this.#hasExited) return []
    const target = { pid: this.#program.pid, name: 'the program' }
    if (sendSignal(target.pid, signal) === 'refused' && isStopSignal(signal))
      this.#warnOfRefusals([target])
    return [target]
  }

  /** Signals the program and its children, and returns the processes that were running. */
  #stopAll(signal: NodeJS.Signals): Target[] {
    if (process.platform === 'win32' && !this.#hasExited) {
      spawnSync('taskkill', ['/pid', String(this.#program?.pid), '/t', '/f'], { stdio: 'ignore' })
    }
    const targets = this.#program?.tree?.signal(signal) ?? this.#signalProgram(signal)
    this.#warnOfRefusals(targets)
    return targets
  }

  /** Repeats the signal, because a child may start a new group between a scan and the signal. */
  async #kill(): Promise<void> {
    while (!this.#closed.signal.aborted) {
      this.#stopAll('SIGKILL')
      await sleep(POLL_MS.longest, this.#closed.signal)
    }
  }

  /** A signal to a group succeeds if it reaches any member, so each process is tested by itself. */
  #warnOfRefusals(targets: readonly Target[]): void {
    const refusing = targets.filter(({ pid }) => sendSignal(pid, 0) === 'refused')
    if (refusing.length === 0 || this.unstoppable !== undefined) return
    this.unstoppable = namesOf(refusing)
    const advice = `use "sudo quorate ${this.#options.commandName}" instead of sudo in the program`
    warn(`cannot stop ${this.unstoppable}: permission denied; ${advice}`)
  }

  readonly #suspend = (): void => {
    const tree = this.#program?.tree
    this.#mustSuspend = tree === undefined
    if (tree === undefined) return
    // Send SIGSTOP, not SIGTSTP. The program's group is orphaned (it has no parent in its own
    // session), and the kernel discards SIGTSTP for such a group.
    tree.signal('SIGSTOP')
    // The leader must stay awake, so that it can kill the program if we are killed.
    sendSignal(tree.leader, 'SIGCONT')
    process.off('SIGTSTP', this.#suspend)
    // Without a listener, this call returns only when the shell continues us.
    process.kill(process.pid, 'SIGTSTP')
    process.on('SIGTSTP', this.#suspend)
    this.#options.beforeResume?.()
    tree.signal('SIGCONT')
  }

  /**
   * A wrapper such as `npm start` or `sh -c` exits on a stop signal without forwarding it. Its
   * children then get SIGTERM from us, unless a stop signal has reached them already. A program
   * that exits with 0 is no such wrapper, and may leave processes behind on purpose.
   */
  async #cleanUpAfterWrapper({ code }: ProgramExit): Promise<void> {
    if (this.#stops.size === 0 || code === 0 || this.#program?.tree === undefined) return
    const wereSpared = ![...this.#stops.values()].includes(true)
    if (wereSpared) this.#stopAll('SIGTERM')
    // We do not wait after SIGINT, because a shell's background jobs ignore that signal.
    else if (!this.#stops.get(constants.signals.SIGTERM)) return
    // Do not wait for a process that already ignored SIGTERM before the first stop signal, because
    // it will never exit. One that began to ignore it later is probably shutting down.
    const willExit = ({ pid, group, ignoresSigterm }: TreeMember): boolean =>
      (wereSpared || this.#groups().includes(group)) &&
      (!ignoresSigterm || this.#responsive?.has(pid) === true) &&
      sendSignal(pid, 0) === 'sent'
    await this.#waitWhile((member) => !this.#inbox.hurry.aborted && willExit(member))
  }

  async #waitWhile(isAwaited: (member: TreeMember) => boolean): Promise<void> {
    const tree = this.#program?.tree
    for (let pauseMs = POLL_MS.first; tree?.running().some(isAwaited); pauseMs *= 2) {
      if (pauseMs === POLL_MS.longest) warn("waiting for the program's children to exit")
      await sleep(Math.min(pauseMs, POLL_MS.longest))
    }
  }
}

/** Returns a list such as `process 12 (sudo), process 13 (tar)`. */
function namesOf(targets: readonly Target[]): string {
  const names = targets.map(({ pid, name }) => `process ${Math.abs(pid)} (${visibleName(name)})`)
  const unnamed = names.splice(NAMED_PROCESSES).length
  return names.join(', ') + (unnamed > 0 ? ` and ${unnamed} more` : '')
}

/** Writes on another thread, because a full pipe would block this thread and delay a SIGKILL. */
function warn(text: string): void {
  write(STDERR, `quorate: ${text}\n`, () => undefined)
}
