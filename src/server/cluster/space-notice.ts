/** Logs when the cluster starts and stops rejecting writes because of the space quota. */

import type { Logger } from '../../base/ports.ts'
import { AlarmType } from '../../codec/etcdserverpb.ts'
import type { Alarm } from '../apply/alarms.ts'

const QUOTA_EXHAUSTED =
  'the space quota is exhausted: all members reject writes that need space. Compact the history or raise ' +
  '--quota-backend-bytes, then run "etcdctl alarm disarm"'
const MEMORY_FULL =
  'keys and leases fill the memory of this member: all members reject writes that need space. Delete ' +
  'some and compact, or give it more memory, then run "etcdctl alarm disarm"'

export class SpaceNotice {
  readonly #logger: Logger
  readonly #isMemoryFull: () => boolean
  #isFull = false

  constructor(logger: Logger, isMemoryFull = (): boolean => false) {
    this.#isMemoryFull = isMemoryFull
    this.#logger = logger
  }

  /** Logs only on a change, because every rejected write raises the alarm again. */
  onAlarms(alarms: readonly Alarm[]): void {
    const raised = alarms.find(({ type }) => type === AlarmType.NOSPACE)
    if ((raised !== undefined) === this.#isFull) return
    this.#isFull = raised !== undefined
    if (raised === undefined) this.#logger.info('writes that need space are accepted again')
    else {
      const text = this.#isMemoryFull() ? MEMORY_FULL : QUOTA_EXHAUSTED
      this.#logger.warn(text, { 'raised-by': raised.memberId })
    }
  }
}
