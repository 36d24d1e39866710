/** Answers by their code. Counting is an addition; labels are put together when somebody scrapes. */

import { Counter, type Registry } from 'prom-client'

const CODES = ['NOERROR', 'FORMERR', 'SERVFAIL', 'NXDOMAIN', 'NOTIMP', 'REFUSED'] as const
/** Where an answer has its code, in the lower half of a byte. */
const CODE_BYTE = 3
const CODE_BITS = 0x0f

export class DnsCounts {
  readonly #answers = Array.from({ length: CODE_BITS + 1 }, () => 0)

  count(answer: Buffer): void {
    const code = answer.readUInt8(CODE_BYTE) & CODE_BITS
    this.#answers[code] = (this.#answers[code] ?? 0) + 1
  }

  register(registry: Registry): void {
    const counts = this.#answers
    const counter = new Counter({
      name: 'quorate_dns_answers_total',
      help: 'The answers to questions of DNS, by their code.',
      labelNames: ['code'],
      registers: [registry],
      collect() {
        this.reset()
        for (const [code, name] of CODES.entries()) this.inc({ code: name }, counts[code])
      },
    })
    void counter
  }
}
