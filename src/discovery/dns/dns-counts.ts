/** Counts answers by response code. Labels are built only when the metrics are scraped. */

import { Counter, type Registry } from 'prom-client'

const CODES = ['NOERROR', 'FORMERR', 'SERVFAIL', 'NXDOMAIN', 'NOTIMP', 'REFUSED'] as const
/** The response code is in the low four bits of this byte. */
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
      help: 'The number of DNS answers, by response code.',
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
