/** Undoes a storm's changes to the machine in reverse order, also when the process exits early. */

const RETRY_MS = 50
const RETRIES = 400

export class Cleanup {
  readonly #steps: (() => void)[] = []
  readonly #onExit = (): void => this.run()

  constructor() {
    // Run first: the servers' own handlers would block on a frozen file system.
    process.prependListener('exit', this.#onExit)
  }

  /** Steps are synchronous, because an 'exit' handler cannot wait for a promise. */
  add(step: () => void): void {
    this.#steps.push(step)
  }

  /** Runs each step once. A step that fails is reported, and does not stop the others. */
  run(): void {
    process.off('exit', this.#onExit)
    for (const step of this.#steps.splice(0).reverse()) {
      try {
        step()
      } catch (error) {
        console.error(`could not clean up: ${String(error)}`)
        process.exitCode ||= 1
      }
    }
  }
}

/** Retries for 20 s. A mount or a cgroup stays busy until its killed process is gone. */
export function whenFree(release: () => void): void {
  for (let attempt = 1; ; attempt++) {
    try {
      return release()
    } catch (error) {
      if (attempt === RETRIES) throw error
      Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, RETRY_MS)
    }
  }
}
