/** Starts a program under a session leader, which kills it if this process dies. */

import { spawn } from 'node:child_process'
import { constants } from 'node:os'
import { fileURLToPath } from 'node:url'
import { exitBySignal, followReports, type Launch, type StartedProgram } from './launch.ts'
import { ProcessTree, sendSignal } from './process-tree.ts'

export interface ProgramInSession extends StartedProgram {
  readonly tree: ProcessTree
  /** Ends the session leader. Processes that remain in the session keep running. */
  close(): Promise<void>
}

/**
 * Rejects if the program cannot start. In a new session, Ctrl-C and signals to our group cannot
 * reach it.
 */
export async function startInSession(launch: Launch, isNew: boolean): Promise<ProgramInSession> {
  // This is the file's name after the build.
  const file = fileURLToPath(new URL('./session-leader.js', import.meta.url))
  const leader = spawn(process.execPath, [file], {
    // These variables are meant for the program, and would slow the leader down or break it.
    env: { ...process.env, NODE_OPTIONS: undefined, NODE_EXTRA_CA_CERTS: undefined },
    stdio: [launch.hasInput ? 'inherit' : 'ignore', 'inherit', 'inherit', 'ipc'],
    detached: isNew,
  })
  // Unlike `exit`, this event comes after the leader's last report.
  const gone = new Promise<void>((resolve) => leader.on('close', () => resolve()))
  const close = (): Promise<void> => {
    if (leader.pid === undefined) return Promise.resolve()
    leader.kill('SIGCONT')
    leader.send('exit', () => undefined)
    return gone
  }
  try {
    const { pid, exit } = await followReports((onReport) => {
      const fail = (why: string): void =>
        onReport({ kind: 'failed', reason: `cannot run ${launch.command[0]}: ${why}` })
      leader.on('message', onReport).on('error', (error) => fail(error.message))
      void gone.then(() => fail('its session leader has exited'))
      leader.send(launch, () => undefined)
    })
    const tree = new ProcessTree(leader.pid ?? pid, pid)
    const ended = Promise.race([exit, gone]).then((reported) => {
      if (reported !== undefined) return reported
      // The leader was killed, so nobody is left to report the program's exit. Kill the program
      // too.
      sendSignal(pid, 'SIGKILL')
      return exitBySignal(constants.signals.SIGKILL)
    })
    return { pid, exit: ended, tree, close }
  } catch (error) {
    await close()
    throw error
  }
}
