/** Explains why a server, or some of its members, did not answer one of Quorate's own calls. */

import { hasCode } from '../../client/client-call.ts'
import {
  MissingMember_Reason as Reason,
  type MissingMember,
} from '../../codec/generated/settingspb.ts'
import { visible } from '../../config/texts.ts'
import { STATUS } from '../../rpc/status.ts'
import { warn } from '../output.ts'

/** The first release with each service. */
const SETTINGS_RELEASE = '0.4.0'
export const USAGE_RELEASE = '0.9.0'

export function warnOfMissing(
  missing: readonly MissingMember[],
  consequence: string,
  release = SETTINGS_RELEASE,
): void {
  const reasons: Readonly<Record<number, string>> = {
    [Reason.UNREACHABLE]: 'is unreachable',
    [Reason.OLDER]: `runs a release before ${release}`,
    [Reason.BEHIND]: 'has not caught up',
  }
  for (const { name, reason } of missing)
    warn(`Warning: ${visible(name)} ${reasons[reason]}, ${consequence}`)
}

/** Returns a handler for the failure of a call that this release introduced. */
export function needsRelease(release: string): (error: unknown) => never {
  return (error) => {
    if (!hasCode(error, STATUS.UNIMPLEMENTED)) throw error
    throw new Error(
      `this needs Quorate ${release} or later, and the server is etcd or an older release`,
    )
  }
}

export const explainAbsence = needsRelease(SETTINGS_RELEASE)
