/**
 * Lets overlapping callers share one piece of work. A result always comes from a run that began
 * after the call: callers that arrive during a run share the next one.
 */
export class SharedRun<Result> {
  readonly #work: () => Promise<Result>
  #running: Promise<Result> | undefined
  #next: Promise<Result> | undefined

  constructor(work: () => Promise<Result>) {
    this.#work = work
  }

  run(): Promise<Result> {
    const start = (): Promise<Result> => this.#start()
    return this.#next ?? (this.#running ? (this.#next = this.#running.then(start, start)) : start())
  }

  #start(): Promise<Result> {
    this.#next = undefined
    return (this.#running = this.#work().finally(() => (this.#running = undefined)))
  }
}
