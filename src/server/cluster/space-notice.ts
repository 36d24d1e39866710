/** Logs when the cluster starts and stops rejecting writes because of the space quota. */

import type { Logger } from '../../base/ports.ts'
import { COMPACTION_CAUTION } from '../../client/no-room.ts'
import { AlarmType } from '../../codec/generated/etcdserverpb.ts'
import type { Alarm } from '../apply/alarms.ts'
import type { KeyMemory } from './key-memory.ts'

const QUOTA_EXHAUSTED =
  'the space quota is exhausted: all members reject writes that need space. Compact the history ' +
  `(${COMPACTION_CAUTION}) or raise --quota-backend-bytes, then run "etcdctl alarm disarm"`
const memoryFull = (advice: string): string =>
  'keys and leases fill the memory of this member: all members reject writes that need space. Delete ' +
  `some and compact (${COMPACTION_CAUTION}), or ${advice}, then run "etcdctl alarm disarm"`

export class SpaceNotice {
  readonly #logger: Logger
  readonly #memory: Pick<KeyMemory, 'isFull' | 'advice'> | undefined
  #isFull = false

  constructor(logger: Logger, memory?: Pick<KeyMemory, 'isFull' | 'advice'>) {
    this.#memory = memory
    this.#logger = logger
  }

  /** Logs only on a change, because every rejected write raises the alarm again. */
  onAlarms(alarms: readonly Alarm[]): void {
    const raised = alarms.find(({ type }) => type === AlarmType.NOSPACE)
    if ((raised !== undefined) === this.#isFull) return
    this.#isFull = raised !== undefined
    if (raised === undefined) this.#logger.info('writes that need space are accepted again')
    else {
      const text = this.#memory?.isFull ? memoryFull(this.#memory.advice) : QUOTA_EXHAUSTED
      this.#logger.warn(text, { 'raised-by': raised.memberId })
    }
  }
}
