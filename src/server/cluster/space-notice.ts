/** Logs when the cluster starts and stops rejecting writes because of the space quota. */

import type { Logger } from '../../base/ports.ts'
import { AlarmType } from '../../codec/etcdserverpb.ts'
import type { Alarm } from '../apply/alarms.ts'

const QUOTA_EXHAUSTED =
  'the space quota is exhausted: all members reject writes that need space. Compact the history or raise ' +
  '--quota-backend-bytes, then run "etcdctl alarm disarm"'

export class SpaceNotice {
  readonly #logger: Logger
  #isFull = false

  constructor(logger: Logger) {
    this.#logger = logger
  }

  /** Logs only on a change, because every rejected write raises the alarm again. */
  onAlarms(alarms: readonly Alarm[]): void {
    const raised = alarms.find(({ type }) => type === AlarmType.NOSPACE)
    if ((raised !== undefined) === this.#isFull) return
    this.#isFull = raised !== undefined
    if (raised === undefined) this.#logger.info('writes that need space are accepted again')
    else this.#logger.warn(QUOTA_EXHAUSTED, { 'raised-by': raised.memberId })
  }
}
