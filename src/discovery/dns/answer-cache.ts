/**
 * Caches encoded answers by the question's bytes until an entry changes. A question has several
 * answers that take turns, so that each record comes first equally often.
 */

const QUESTIONS_MAX = 4096
const ANSWERS_MAX = 8 * QUESTIONS_MAX
/** Enough for a name and EDNS options. Larger questions could bloat the cache. */
const QUESTION_BYTES_MAX = 512
/** The size that most resolvers accept by UDP. Larger answers are rare, and are not cached. */
const ANSWER_BYTES_MAX = 1232
const ID_BYTES = 2
const FIRST_TURN_MAX = 2 ** 24

/** The answers to one question. */
export class AnswerTurns {
  /** The number of different answers. */
  count = 1
  /**
   * The position in the rotation. It starts at random, because some resolvers never send the same
   * bytes twice. Each of their questions gets a new rotation, and would always see the same order.
   */
  turn = Math.floor(Math.random() * FIRST_TURN_MAX)
  readonly #answers = new Map<number, Buffer>()

  /** Starts the next turn. Returns its answer, with the question's id, if that is cached. */
  next(question: Buffer): Buffer | undefined {
    const answer = this.#answers.get(++this.turn % this.count)
    if (answer === undefined) return undefined
    // Copy it, because the previous answer may still be waiting to be sent.
    const copy = Buffer.allocUnsafe(answer.length)
    copy.set(answer)
    copy[0] = question[0] ?? 0
    copy[1] = question[1] ?? 0
    return copy
  }

  keep(answer: Buffer): void {
    // Avoid the shared Buffer pool, where a cached answer would keep a whole slab alive.
    const own = Buffer.allocUnsafeSlow(answer.length)
    own.set(answer)
    this.#answers.set(this.turn % this.count, own)
  }
}

export class AnswerCache {
  readonly #byQuestion = new Map<string, AnswerTurns>()
  #answerCount = 0
  #version = -1

  /** `version` is the version of the entries. */
  turnsOf(question: Buffer, version: number): AnswerTurns {
    if (version !== this.#version) this.#clear()
    this.#version = version
    if (question.length > QUESTION_BYTES_MAX) return new AnswerTurns()
    const key = question.toString('latin1', ID_BYTES)
    let turns = this.#byQuestion.get(key)
    if (turns === undefined) {
      if (this.#byQuestion.size >= QUESTIONS_MAX) this.#clear()
      this.#byQuestion.set(key, (turns = new AnswerTurns()))
    }
    return turns
  }

  /** Caches the answer of the current turn. */
  add(turns: AnswerTurns, answer: Buffer): void {
    if (answer.length > ANSWER_BYTES_MAX) return
    turns.keep(answer)
    if (++this.#answerCount >= ANSWERS_MAX) this.#clear()
  }

  #clear(): void {
    this.#byQuestion.clear()
    this.#answerCount = 0
  }
}
