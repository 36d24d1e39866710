/**
 * Gives a member that lost its data a new identity: removes it, then adds it back as a learner.
 * Both steps are ordinary log entries, as if an operator had requested them.
 *
 * Retrying either step is safe because of the id: once it is removed, a late request finds no
 * member to remove, and finds the learner's URLs in use.
 */

import type { Logger } from '../../base/ports.ts'
import type { NewcomerAnswer, ReadmissionQuestion } from '../../peer/newcomer-codec.ts'
import { NO_MEMBER, type MemberId } from '../../raft/types.ts'
import type { Membership } from '../apply/membership.ts'
import { SERVER } from '../caller.ts'
import type { Reconfiguration } from '../cluster/reconfiguration.ts'
import type { ReadOutcome } from '../consensus/read-index.ts'
import { errorText } from '../errors.ts'
import { StatusError } from '../../rpc/status.ts'
import type { ClusterService } from './cluster-service.ts'

export interface ReadmissionPorts {
  readonly membership: Membership
  readonly cluster: Pick<ClusterService, 'memberAdd' | 'memberRemove'>
  /** NO_MEMBER while none is known. */
  readonly leader: () => MemberId
  readonly readIndex: { wait(): Promise<ReadOutcome> }
  readonly reconfiguration: Pick<Reconfiguration, 'mayReplace'>
  readonly maxLearners: number
  readonly activeSinceMs: (id: MemberId) => number | undefined
  readonly logger: Logger
}

export class Readmission {
  readonly #ports: ReadmissionPorts

  constructor(ports: ReadmissionPorts) {
    this.#ports = ports
  }

  async readmit(request: ReadmissionQuestion): Promise<NewcomerAnswer> {
    const { leader, readIndex, logger } = this.#ports
    if (leader() === NO_MEMBER) return refused(errorText('no-leader'))
    try {
      // Confirm that a quorum is up, and that this member has applied its decisions.
      const read = await readIndex.wait()
      if (read !== 'ready') return refused(errorText(read))
      const problem = this.#problemWith(request)
      if (problem !== undefined) return refused(problem)
      const memberId = await this.#replace(request)
      logger.info('replaced a member that has lost its data', {
        name: request.name,
        'former-member-id': request.formerId,
        'member-id': memberId,
      })
      return { type: 'readmitted', memberId }
    } catch (error) {
      if (error instanceof StatusError) return refused(error.message)
      throw error
    }
  }

  #problemWith({ formerId, name }: ReadmissionQuestion): string | undefined {
    const { membership, activeSinceMs, reconfiguration, maxLearners } = this.#ports
    const former = membership.get(formerId)
    if (former === undefined) {
      return membership.isRemoved(formerId) ? undefined : errorText('member-not-found')
    }
    if (former.name !== name && former.name !== '') {
      return `member ${formerId} is named ${former.name}, not ${name}`
    }
    if (activeSinceMs(formerId) !== undefined) return `member ${formerId} is still running`
    const learners = membership.learnerCount - (former.isLearner ? 1 : 0)
    if (learners >= maxLearners) return errorText('too-many-learners')
    const problem = reconfiguration.mayReplace(formerId)
    return problem && errorText(problem)
  }

  async #replace({ formerId, peerUrls }: ReadmissionQuestion): Promise<MemberId> {
    const { membership, cluster } = this.#ports
    if (!membership.isRemoved(formerId)) await cluster.memberRemove({ id: formerId }, SERVER)
    const added = await cluster.memberAdd({ peerUrls: [...peerUrls], isLearner: true }, SERVER)
    return added.member.id
  }
}

function refused(reason: string): NewcomerAnswer {
  return { type: 'refused', reason }
}
