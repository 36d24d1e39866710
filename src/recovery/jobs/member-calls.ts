/** Answers the backup's questions from the member's own state. */

import type { ClusterRole, Signature } from '../../backup/member-notes.ts'
import { memberPolls } from '../../backup/member-polls.ts'
import type { RevisionTails } from '../../backup/revision-tail.ts'
import type { Logger } from '../../base/ports.ts'
import { isFence } from '../../client/fence.ts'
import { AlarmType } from '../../codec/etcdserverpb.ts'
import type { Config } from '../../config/config.ts'
import type { ClusterMember } from '../../server/apply/membership.ts'
import { founding } from '../../server/bootstrap/origin.ts'
import type { AppliedState } from '../../server/member-view.ts'
import type { MemberServer } from '../../server/server.ts'
import type { MemberCalls, OwnFacts, OtherMember, RestartSettings } from '../ports.ts'

export interface IdentitySettings {
  readonly signature: Signature
  readonly restart: RestartSettings | undefined
}

export interface MemberCallParts extends IdentitySettings {
  readonly server: MemberServer
  readonly tails: RevisionTails
  readonly isWriter: () => boolean
  readonly logger: Logger
}

export function memberCalls(parts: MemberCallParts): MemberCalls {
  const { server, tails, logger } = parts
  return {
    ...memberPolls(server.view.applier),
    openTail: () => tails.openTail(),
    takeTail: (id) => tails.takeTail(id),
    stamps: (id, first, last) => tails.stamps(id, first, last),
    closeTail: (id) => tails.closeTail(id),
    facts: () => factsOf(parts),
    peers: () => peersOf(server),
    log: (level, text) => logger[level](text),
  }
}

export function restartSettingsOf(config: Config): RestartSettings | undefined {
  const { name, backup, discovery, initialCluster, initialClusterToken } = config
  if (backup?.restoresIfEmpty !== true || discovery !== undefined) return undefined
  // A list that lacks this member is of no use to it.
  const members = initialCluster.ok ? initialCluster.members : [{ name, peerUrls: [] }]
  const listed = members.map((member) => member.name).toSorted()
  return { listed, foundingId: founding(name, members, initialClusterToken).clusterId }
}

function factsOf({ server, signature, restart, isWriter }: MemberCallParts): OwnFacts {
  const { applier } = server.view
  const { clusterId, memberId } = server.identity
  const { name = '', clientUrls = [] } = applier.membership.get(memberId) ?? {}
  return {
    clusterId,
    memberId,
    name,
    clientUrl: clientUrls[0] ?? '',
    signature,
    members: startedMembers(applier)
      .map((member) => member.name)
      .toSorted(),
    role: roleOf(applier),
    isWriter: isWriter(),
    appliedIndex: applier.appliedIndex,
    revision: applier.store.currentRevision,
    restart,
  }
}

function peersOf({ view, identity }: MemberServer): Promise<OtherMember[]> {
  const others = startedMembers(view.applier).filter(({ id }) => id !== identity.memberId)
  return Promise.all(
    others.map(async ({ id, name }) => {
      const report = await view.reports.of(id)
      const isLeader = id === view.raftNode.leader
      return { name, isLeader, responds: report !== undefined, backup: report?.backup }
    }),
  )
}

function startedMembers({ membership }: AppliedState): ClusterMember[] {
  return membership.members.filter(({ clientUrls }) => clientUrls.length > 0)
}

function roleOf({ standby, alarms }: AppliedState): ClusterRole {
  if (standby.isFollowing) return 'standby'
  const corrupt = alarms.list(AlarmType.CORRUPT)
  return corrupt.some(({ memberId, type }) => isFence(memberId, type)) ? 'fenced' : 'primary'
}
