/** The latest report of the follower behind one Watch call. It lives and ends with the call. */

import { NAME_MAX, REASON_MAX } from '../../../client/settings/follower-reports.ts'
import { decodeReportingRequest, type FollowerReport } from '../../../codec/generated/settingspb.ts'

export class KeptReport {
  report: FollowerReport | undefined
  #askedRevision = 0

  /** Ignores a report beyond the limits, so that a stream's size stays bounded. */
  receive(request: Uint8Array): void {
    const { report } = decodeReportingRequest(request)
    if (report === undefined || report.reason.length > REASON_MAX) return
    if (report.id.length <= NAME_MAX && report.name.length <= NAME_MAX) this.report = report
  }

  /**
   * Returns true, once for each revision, if the follower has not reported on it. A follower whose
   * keys have not changed learns of a revision only from a progress notification.
   */
  shouldAsk(revision: number): boolean {
    if (!this.report || revision <= Math.max(this.report.considered, this.#askedRevision))
      return false
    this.#askedRevision = revision
    return true
  }
}
