/**
 * Caches encoded answers by the question's bytes until an entry changes. Each question has several
 * answers, with the addresses in different orders.
 */

interface Cached {
  readonly answers: Buffer[]
  turn: number
}

const ORDERS = 8
const QUESTIONS_MAX = 4096
/** Enough for a name and EDNS options. Larger questions could bloat the cache. */
const QUESTION_BYTES_MAX = 512
/** The size that most resolvers accept by UDP. Larger answers are rare, and are not cached. */
const ANSWER_BYTES_MAX = 1232
const ID_BYTES = 2

export class AnswerCache {
  readonly #byQuestion = new Map<string, Cached>()
  #version = -1

  /** Returns undefined until every order is cached. `version` is the version of the entries. */
  find(question: Buffer, version: number): Buffer | undefined {
    if (version !== this.#version) {
      this.#byQuestion.clear()
      this.#version = version
      return undefined
    }
    const cached = this.#byQuestion.get(keyOf(question))
    if (cached === undefined || cached.answers.length < ORDERS) return undefined
    const answer = cached.answers[cached.turn++ % ORDERS]
    if (answer === undefined) return undefined
    // Copy it, because the previous answer may still be waiting to be sent.
    const copy = Buffer.allocUnsafe(answer.length)
    copy.set(answer)
    copy[0] = question[0] ?? 0
    copy[1] = question[1] ?? 0
    return copy
  }

  /** Caches an answer for the version passed to the last `find`. */
  add(question: Buffer, answer: Buffer): void {
    if (question.length > QUESTION_BYTES_MAX || answer.length > ANSWER_BYTES_MAX) return
    const key = keyOf(question)
    // Avoid the shared Buffer pool, where a cached answer would keep a whole slab alive.
    const own = Buffer.allocUnsafeSlow(answer.length)
    own.set(answer)
    const cached = this.#byQuestion.get(key)
    if (cached !== undefined) {
      cached.answers.push(own)
      return
    }
    if (this.#byQuestion.size >= QUESTIONS_MAX) this.#byQuestion.clear()
    this.#byQuestion.set(key, { answers: [own], turn: 0 })
  }
}

function keyOf(question: Buffer): string {
  return question.toString('latin1', ID_BYTES)
}
