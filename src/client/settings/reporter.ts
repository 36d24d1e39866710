/** Keeps a follower's latest report, and sends it on each of its watch streams. */

import { randomBytes } from 'node:crypto'
import { hostname } from 'node:os'
import { encodeReportingRequest } from '../../codec/generated/settingspb.ts'
import { maskSecrets } from '../../transfer/secret-shapes.ts'
import { NAME_MAX, REASON_MAX, REPORT_WATCH_ID } from './follower-reports.ts'
import type { StateVerdict } from './state-keeper.ts'

export class Reporter {
  readonly #id = randomBytes(8).toString('hex')
  readonly #name: string
  #sequence = 0
  #verdict: StateVerdict = { considered: 0, applied: 0, rejection: undefined }
  #send: ((request: Uint8Array) => void) | undefined

  constructor(name = hostname()) {
    this.#name = shortened(name, NAME_MAX)
  }

  /** Call it with each new stream, and without one when that has ended. */
  useStream(send?: (request: Uint8Array) => void): void {
    this.#send = send
    this.report(this.#verdict)
  }

  report(verdict: StateVerdict): void {
    this.#verdict = verdict
    const { considered, applied, rejection } = verdict
    const report = {
      id: this.#id,
      sequence: ++this.#sequence,
      name: this.#name,
      considered,
      applied,
      rejected: rejection?.revision ?? 0,
      reason: shortened(maskSecrets(rejection?.reason ?? ''), REASON_MAX),
    }
    this.#send?.(encodeReportingRequest({ cancelRequest: { watchId: REPORT_WATCH_ID }, report }))
  }
}

function shortened(text: string, max: number): string {
  return text.length <= max ? text : `${text.slice(0, max - 1).replace(/\p{Cs}$/u, '')}…`
}
