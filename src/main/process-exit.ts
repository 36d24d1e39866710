/**
 * Ends the server's process. `process.exit` waits for every thread, and so forever if one hangs in
 * a system call. Only a signal ends such a process.
 */

/** A thread that works on a file system which may hang. */
export interface ExposedThread {
  readonly ended: Promise<unknown>
  /** May block for a few seconds. */
  isStuck(): boolean
}

const threads = new Set<ExposedThread>()

export function addExposedThread(thread: ExposedThread): void {
  threads.add(thread)
  void thread.ended.then(() => threads.delete(thread))
}

export async function exposedThreadsEnded(): Promise<void> {
  await Promise.all([...threads].map(({ ended }) => ended))
}

export function exitProcess(code: number): never {
  if ([...threads].some((thread) => thread.isStuck())) {
    // systemd counts SIGTERM as a clean exit, and SIGKILL as a failure.
    process.removeAllListeners('SIGTERM')
    process.kill(process.pid, code === 0 ? 'SIGTERM' : 'SIGKILL')
  }
  return process.exit(code)
}
