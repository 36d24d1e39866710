/**
 * Feeds a decoder its seeds, and then mutations. Inputs that reach new code join the corpus that
 * later mutations start from.
 *
 * Reading the coverage takes milliseconds, so it is done once per batch. If a batch reached new
 * code, its inputs are bisected to find the ones that did.
 */

import { setImmediate as nextTurn } from 'node:timers/promises'
import { Coverage } from './coverage.ts'
import type { Decoder, Finding } from './decoder.ts'
import { kindOf, minimise } from './minimise.ts'
import { Mutator } from './mutator.ts'
import { SeededRandom } from '../support/seeded-random.ts'
import { measured, trial } from './trial.ts'

const BATCH = 4096
const CORPUS_MAX = 2000
/** Only this many inputs of a run are checked for new coverage. Later ones rarely add any. */
const GUIDED_INPUTS = 40_000
/** Yields to the event loop after this many inputs, so that deferred work can run. */
const TURN_INPUTS = 256
const SEED_BYTES_MAX = 1024
const KINDS_MAX = 5

export interface FuzzOptions {
  readonly seed: number
  readonly inputs: number
  /** Uses coverage feedback. Without it, the inputs depend only on the seed. */
  readonly guided: boolean
  /** Called with each input before it is tried. */
  readonly onInput?: (bytes: Buffer) => void
  readonly onFound?: (found: Found) => void
}

export interface Found {
  readonly decoder: string
  readonly text: string
  readonly stack: string
  /** The minimized input. */
  readonly input: Buffer
}

export interface FuzzSummary {
  readonly inputs: number
  readonly corpus: number
  readonly found: readonly Found[]
}

export async function fuzz(decoder: Decoder, options: FuzzOptions): Promise<FuzzSummary> {
  const run = new FuzzRun(decoder, options)
  return run.run()
}

class FuzzRun {
  readonly #decoder: Decoder
  readonly #options: FuzzOptions
  readonly #corpus: Buffer[]
  readonly #mutator: Mutator
  #coverage: Coverage | undefined
  readonly #found = new Map<string, Found>()
  #tried = 0

  constructor(decoder: Decoder, options: FuzzOptions) {
    this.#decoder = decoder
    this.#options = options
    this.#corpus = decoder.seeds.map((seed) => Buffer.from(seed))
    if (this.#corpus.length === 0) this.#corpus.push(Buffer.alloc(0))
    this.#mutator = new Mutator(new SeededRandom(options.seed), decoder)
    this.#coverage = options.guided ? new Coverage() : undefined
  }

  async run(): Promise<FuzzSummary> {
    this.#coverage?.start()
    for (const seed of this.#corpus) await this.#try(seed)
    this.#coverage?.grew()
    // Mutating a huge seed is slow and finds little.
    const starts = this.#corpus.filter(({ length }) => length <= SEED_BYTES_MAX)
    const corpus = starts.length > 0 ? starts : this.#corpus
    while (this.#tried < this.#options.inputs && this.#found.size < KINDS_MAX) {
      await this.#batch(corpus)
    }
    this.#stopGuiding()
    return { inputs: this.#tried, corpus: corpus.length, found: [...this.#found.values()] }
  }

  async #batch(corpus: Buffer[]): Promise<void> {
    const batch: Buffer[] = []
    const count = Math.min(BATCH, this.#options.inputs - this.#tried)
    for (let i = 0; i < count; i++) {
      const input = this.#mutator.next(corpus)
      const tried = this.#try(input)
      if (tried !== undefined) await tried
      if (this.#tried % TURN_INPUTS === 0) await nextTurn()
      if (this.#coverage !== undefined) batch.push(input)
    }
    if (this.#coverage?.grew() === true && corpus.length < CORPUS_MAX) {
      this.#coverage.forgetLast()
      await this.#keepFurthest(batch, this.#coverage, corpus)
    }
    if (this.#tried > GUIDED_INPUTS) this.#stopGuiding()
  }

  #stopGuiding(): void {
    this.#coverage?.stop()
    this.#coverage = undefined
  }

  /** Bisects the batch to find the inputs that reach new code. */
  async #keepFurthest(
    inputs: readonly Buffer[],
    coverage: Coverage,
    corpus: Buffer[],
  ): Promise<void> {
    for (const input of inputs) {
      this.#options.onInput?.(input)
      await measured(this.#decoder, input)
    }
    if (!coverage.grew()) return
    if (inputs.length === 1) {
      corpus.push(...inputs)
      return
    }
    coverage.forgetLast()
    const middle = inputs.length >> 1
    await this.#keepFurthest(inputs.slice(0, middle), coverage, corpus)
    await this.#keepFurthest(inputs.slice(middle), coverage, corpus)
  }

  #try(bytes: Buffer): Promise<void> | undefined {
    this.#tried++
    this.#options.onInput?.(bytes)
    const result = measured(this.#decoder, bytes)
    if (result === undefined) return undefined
    return this.#judge(bytes, result)
  }

  async #judge(bytes: Buffer, result: ReturnType<typeof measured>): Promise<void> {
    const excess = await result
    if (excess === undefined || this.#found.has(kindOf(excess.finding.message))) return
    const finding = excess.isFinal ? excess.finding : await trial(this.#decoder, bytes)
    if (finding !== undefined) await this.#keep(finding, bytes)
  }

  async #keep(finding: Finding, bytes: Buffer): Promise<void> {
    const kind = kindOf(finding.message)
    if (this.#found.has(kind)) return
    // Each attempt counts as progress, or a long search would look like an input that hangs.
    const run: Decoder['run'] = (attempt) => {
      this.#options.onInput?.(attempt)
      return this.#decoder.run(attempt)
    }
    const input = await minimise({ ...this.#decoder, run }, bytes, kind)
    const { message: text, stack = '' } = finding
    const found = { decoder: this.#decoder.name, text, stack, input }
    this.#found.set(kind, found)
    this.#options.onFound?.(found)
  }
}
