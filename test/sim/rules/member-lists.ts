/** Compares each member's member list with its Raft configuration. */

import type { ClusterMember } from '../../../src/server/apply/membership.ts'
import type { SimMember } from '../world/member.ts'
import type { Answer } from '../clients/outcome.ts'

export class MemberLists {
  #first: { readonly of: string; readonly text: string } | undefined

  /** Describes what is wrong with a member's list once the cluster has settled. */
  problemWith(member: SimMember, listed: readonly ClusterMember[]): string | undefined {
    const { status, name } = member
    if (status === undefined) return undefined
    const ids = (isLearner: boolean): string =>
      idsOf(listed.filter((one) => (one.isLearner ?? false) === isLearner).map(({ id }) => id))
    if (ids(false) !== idsOf(status.voters) || ids(true) !== idsOf(status.learners)) {
      return `${name} lists the voters ${ids(false)} and learners ${ids(true)}, but votes with ${idsOf(status.voters)} and ${idsOf(status.learners)}`
    }
    const text = listed
      .map(({ id, peerUrls, name: own }) => `${id} ${own} ${peerUrls.join(' ')}`)
      .sort()
      .join('; ')
    this.#first ??= { of: name, text }
    const { of, text: other } = this.#first
    return text === other ? undefined : `${name} lists ${text}, but ${of} ${other}`
  }
}

/** Detects a response that lists a learner as a voter. Voters are never demoted. */
export function voteProblem({ name, status }: SimMember, answer: Answer): string | undefined {
  if (answer.type !== 'answered') return undefined
  const { members = [] } = answer.response as { readonly members?: readonly ClusterMember[] }
  const learners = status?.learners ?? []
  const wrong = members.find(({ id, isLearner }) => !isLearner && learners.includes(id))
  return wrong && `${name} lists ${wrong.id} as a voter, but it is a learner`
}

/** Detects voters of which no majority has ever started. Only a lone voter may risk that. */
export function quorumProblem(voters: readonly ClusterMember[]): string | undefined {
  const started = voters.filter(({ name }) => name !== '').length
  if (voters.length <= 2 || started > voters.length / 2) return undefined
  return `changes of members left ${voters.length} voters, of which only ${started} have started`
}

function idsOf(ids: readonly string[]): string {
  return ids.toSorted().join(',')
}
