/**
 * An idle shell that reports the signals it receives. Node cannot tell whether a signal was sent to
 * this process alone or to many, but a signal that also reached a witness was sent to many.
 */

import { spawn, type ChildProcessByStdio } from 'node:child_process'
import { createInterface } from 'node:readline'
import type { Readable, Writable } from 'node:stream'

/**
 * Prints the name of each signal, and an empty line for each line of input. It avoids the word
 * "quorate", so that a `pkill -f quorate` does not look like a signal to all processes.
 */
const REPORT = `
trap '' PIPE TSTP
for name do trap "echo SIG$name; trapped=1" $name; done
while trapped=; do
  if read -r line; then leader=$leader$line; echo
  elif [ -z "$trapped" ]; then break; fi
done`

/**
 * Runs when the input ends, which means that this process has died. Kills the tree of the leader
 * that was read, if any. It finds the tree as `ProcessTree` does: by parent ($2) and session ($4).
 */
const KILL_TREE = `
[ "$leader" ] || exit
members=" $leader " groups=-$leader known=
while [ "$known" != "$members" ] && [ /proc/self -ef /proc/$$ ]; do
  known=$members
  for file in /proc/[0-9]*/stat; do
    read -r line <"$file" || continue
    pid=\${line%% *}; set -- \${line##*) }
    case $members in
      *" $pid "*) ;;
      *" $2 "* | *" $4 "*) members="$members$pid " groups="$groups -$3" ;;
    esac
  done
done
kill -s KILL -- $groups`

export class SignalWitness {
  readonly #shell: ChildProcessByStdio<Writable, Readable, null>
  readonly #received = new Set<string>()
  /** Callers that wait for the shell's reply, oldest first. */
  readonly #waiters: (() => void)[] = []
  readonly #exited: Promise<void>

  /** A witness that cannot start, as in an image without a shell, reports no signals. */
  constructor(signals: readonly NodeJS.Signals[], { hasOwnSession }: { hasOwnSession: boolean }) {
    const names = signals.map((signal) => signal.slice('SIG'.length))
    this.#shell = spawn('/bin/sh', ['-c', REPORT + KILL_TREE, 'sh', ...names], {
      env: {},
      stdio: ['pipe', 'pipe', 'ignore'],
      detached: hasOwnSession,
    })
    this.#shell.stdin.on('error', () => undefined)
    createInterface(this.#shell.stdout).on('line', (line) => {
      if (line === '') this.#waiters.shift()?.()
      else this.#received.add(line)
    })
    this.#exited = new Promise((resolve) => {
      this.#shell.on('error', () => resolve()).on('exit', () => resolve())
    })
  }

  /** Returns whether the signal has arrived since the last call for it. */
  async hasReceived(signal: NodeJS.Signals): Promise<boolean> {
    // A shell runs its pending traps before it replies.
    await this.#exchange('')
    return this.#received.delete(signal)
  }

  /** Makes the witness kill a session's leader and its tree if this process dies before `close`. */
  guard(leader: number): void {
    void this.#exchange(String(leader))
  }

  close(): Promise<void> {
    this.#signal('SIGKILL')
    return this.#exited
  }

  /** Node does not refuse to signal a child that has only just failed to start, and has no ID. */
  #signal(signal: NodeJS.Signals): void {
    if (this.#shell.pid !== undefined) this.#shell.kill(signal)
  }

  #exchange(line: string): Promise<void> {
    // A SIGSTOP to our group has stopped it too, and we may have been continued alone.
    this.#signal('SIGCONT')
    this.#shell.stdin.write(`${line}\n`)
    return Promise.race([new Promise<void>((reply) => this.#waiters.push(reply)), this.#exited])
  }
}
