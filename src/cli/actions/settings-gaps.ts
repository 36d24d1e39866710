/** Explains why a server, or some of its members, did not answer a call of the settings service. */

import { hasCode } from '../../client/client-call.ts'
import { MissingMember_Reason as Reason, type MissingMember } from '../../codec/settingspb.ts'
import { visible } from '../../config/texts.ts'
import { STATUS } from '../../rpc/status.ts'
import { warn } from '../output.ts'

const REASONS = {
  [Reason.UNREACHABLE]: 'is unreachable',
  [Reason.OLDER]: 'runs a release before 0.4.0',
  [Reason.BEHIND]: 'has not caught up',
} as Readonly<Record<number, string>>

export function warnOfMissing(missing: readonly MissingMember[], consequence: string): void {
  for (const { name, reason } of missing)
    warn(`Warning: ${visible(name)} ${REASONS[reason]}, ${consequence}`)
}

export function explainAbsence(error: unknown): never {
  if (!hasCode(error, STATUS.UNIMPLEMENTED)) throw error
  throw new Error('this needs Quorate 0.4.0 or later, and the server is etcd or an older release')
}
