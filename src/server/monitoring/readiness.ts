/**
 * Reports to systemd that the server is ready, for units of `Type=notify`. Node has no Unix
 * datagram sockets, so `systemd-notify` sends the message, and the unit needs `NotifyAccess=all`.
 *
 * Before version 246, systemd drops the message of an unprivileged sender that has exited by the
 * time it is read. So the message is repeated until systemd shows the unit as active.
 */

import { execFile } from 'node:child_process'
import { setTimeout as wait } from 'node:timers/promises'
import { promisify } from 'node:util'
import type { Logger } from '../../base/ports.ts'

export interface SystemdPorts {
  /** Resolves with the program's output; rejects when it fails. */
  readonly run: (program: string, words: readonly string[]) => Promise<string>
  readonly pause: (ms: number) => Promise<void>
}

/** Limits the messages when systemd cannot be asked for the unit's state: about a minute. */
const BLIND_MESSAGES_MAX = 20
const PAUSE_STEP_MS = 250
const PAUSE_MAX_MS = 5000

export function notifySystemd(env: NodeJS.ProcessEnv, logger: Logger): void {
  if ((env['NOTIFY_SOCKET'] ?? '') === '') return
  const ports: SystemdPorts = {
    run: async (program, words) => (await promisify(execFile)(program, words, { env })).stdout,
    pause: (ms) => wait(ms, undefined, { ref: false }),
  }
  reportReady(process.pid, ports, logger).catch((error: unknown) => {
    logger.warn('cannot notify systemd that the server is ready', { error: error as Error })
  })
}

export async function reportReady(pid: number, ports: SystemdPorts, logger: Logger): Promise<void> {
  for (let sent = 1; ; sent++) {
    await ports.run('systemd-notify', ['--ready', `--pid=${pid}`])
    if (sent === 1) logger.info('notified systemd that the server is ready; needs NotifyAccess=all')
    await ports.pause(Math.min(sent * PAUSE_STEP_MS, PAUSE_MAX_MS))
    const state = await unitState(pid, ports)
    if (state === undefined ? sent >= BLIND_MESSAGES_MAX : state !== 'activating') return
  }
}

/**
 * The state of the unit whose main process is `pid`; undefined when systemd does not report one.
 */
async function unitState(pid: number, { run }: SystemdPorts): Promise<string | undefined> {
  // systemctl exits with 3 while a unit is starting.
  const status = await run('systemctl', ['status', '--lines=0', String(pid)]).catch(
    (error: unknown) => (error as { stdout?: string }).stdout ?? '',
  )
  return status.includes(`Main PID: ${pid} `) ? /Active: (\w+)/.exec(status)?.[1] : undefined
}
