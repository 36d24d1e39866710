/**
 * The process that leads a program's session; session.ts starts it. The program cannot be the
 * leader itself, because a leader may call neither setsid nor setpgid. For a program that shares
 * the terminal, this process stays in the command's session.
 *
 * The leader starts the program and reports its exit to its own parent, the `quorate` command. If
 * that command dies, as from SIGKILL, the leader kills the program and its children.
 */

import { setTimeout as sleep } from 'node:timers/promises'
import { reasonOf } from '../base/reason.ts'
import type { Launch, LaunchReport, StartedProgram } from './launch.ts'
import { findProcess } from './process-table.ts'
import { ProcessTree, sendSignal } from './process-tree.ts'
import { startProgram } from './program.ts'
import { FORWARDED_SIGNALS, SignalWitness } from './signal-witness.ts'

/** systemd signals a unit's processes one by one, and needs a moment to reach the witness. */
const WITNESS_DELAY_MS = 50

// A `pkill node` or `pkill -f quorate` is meant for the command, and must miss this process.
process.title = 'session-leader'

const witness = new SignalWitness('our group')
const pendingSignals = new Set<NodeJS.Signals>()
let starting: Promise<StartedProgram> | undefined
let runningPid: number | undefined

for (const signal of FORWARDED_SIGNALS) process.on(signal, () => void forward(signal))
process.on('disconnect', () => void killProgram().then(exit))
process.on('message', (order: Launch | 'exit') => {
  if (order === 'exit') return void exit()
  run(order).catch((error: unknown) => report({ kind: 'failed', reason: reasonOf(error) }))
})

async function run(launch: Launch): Promise<void> {
  starting = witness.flush().then(() => startProgram(launch))
  const program = await starting
  runningPid = program.pid
  await report({ kind: 'started', pid: program.pid })
  const ended = await program.exit
  runningPid = undefined
  await report({ kind: 'exited', exit: ended })
  // Without /proc, the command detects remaining children by testing whether our process group
  // still exists. So we exit now, or we would keep the group alive ourselves.
  if (findProcess(process.pid) === undefined) await exit()
}

/**
 * Forwards a signal that was sent to the leader alone, for example by a program that signals its
 * parent. A signal to the whole group has reached the program already.
 */
async function forward(signal: NodeJS.Signals): Promise<void> {
  if (pendingSignals.has(signal)) return
  pendingSignals.add(signal)
  await sleep(WITNESS_DELAY_MS)
  const wasForGroup = await witness.hasReceived(signal)
  pendingSignals.delete(signal)
  await starting?.catch(() => undefined)
  if (!wasForGroup && runningPid !== undefined) sendSignal(runningPid, signal)
}

async function killProgram(): Promise<void> {
  const program = await starting?.catch(() => undefined)
  if (program !== undefined) new ProcessTree(process.pid, program.pid).signal('SIGKILL')
}

async function exit(): Promise<void> {
  await witness.close()
  process.exit()
}

/** Never rejects: if the command is gone, the handler of `disconnect` takes over. */
function report(message: LaunchReport): Promise<unknown> {
  return new Promise((resolve) => process.send?.(message, resolve))
}
