/**
 * Answers as they were sent, by the question's bytes, for as long as no entry changes. Of each question
 * there are several, in which the addresses have different orders.
 */

interface Kept {
  readonly answers: Buffer[]
  turn: number
}

const ORDERS = 8
const QUESTIONS_MAX = 4096
/** A name, and what clients add to it. Anybody can send more, and no two alike. */
const QUESTION_BYTES_MAX = 512
/** The size that most resolvers accept by UDP. Larger answers are rare, and are not cached. */
const ANSWER_BYTES_MAX = 1232
const ID_BYTES = 2

export class AnswerCache {
  readonly #byQuestion = new Map<string, Kept>()
  #version = -1

  /** Undefined until there is one in each order. `version` is that of the entries. */
  find(question: Buffer, version: number): Buffer | undefined {
    if (version !== this.#version) {
      this.#byQuestion.clear()
      this.#version = version
      return undefined
    }
    const kept = this.#byQuestion.get(keyOf(question))
    if (kept === undefined || kept.answers.length < ORDERS) return undefined
    const answer = kept.answers[kept.turn++ % ORDERS]
    if (answer === undefined) return undefined
    // A copy: the last one may still be on its way.
    const copy = Buffer.allocUnsafe(answer.length)
    copy.set(answer)
    copy[0] = question[0] ?? 0
    copy[1] = question[1] ?? 0
    return copy
  }

  /** For the version of the last `find`. */
  add(question: Buffer, answer: Buffer): void {
    if (question.length > QUESTION_BYTES_MAX || answer.length > ANSWER_BYTES_MAX) return
    const key = keyOf(question)
    // Memory of its own: in the one that buffers share, it would keep that of its neighbours.
    const own = Buffer.allocUnsafeSlow(answer.length)
    own.set(answer)
    const kept = this.#byQuestion.get(key)
    if (kept !== undefined) {
      kept.answers.push(own)
      return
    }
    if (this.#byQuestion.size >= QUESTIONS_MAX) this.#byQuestion.clear()
    this.#byQuestion.set(key, { answers: [own], turn: 0 })
  }
}

function keyOf(question: Buffer): string {
  return question.toString('latin1', ID_BYTES)
}
