/** Answers the backup's questions from the member's own state. */

import type { ClusterRole, Signature } from '../../backup/ownership/member-notes.ts'
import { memberPolls } from '../../backup/sources/member-polls.ts'
import type { RevisionTails } from '../../backup/sources/revision-tail.ts'
import { readChanges } from '../../backup/sources/stored-changes.ts'
import type { Logger } from '../../base/ports.ts'
import { isFence, SUPERSEDED_FENCE } from '../../client/errors/fence.ts'
import {
  AlarmRequest_AlarmAction as AlarmAction,
  AlarmType,
} from '../../codec/generated/etcdserverpb.ts'
import { decodePlaceUse, type PlaceUse } from '../../codec/generated/quoratepb.ts'
import type { Config } from '../../config/config.ts'
import type { ClusterMember } from '../../server/apply/membership.ts'
import { founding, type QueryCluster } from '../../server/bootstrap/origin.ts'
import type { AppliedState } from '../../server/member-view.ts'
import type { MemberServer } from '../../server/server.ts'
import { isAnyRunning } from '../repository/rival-probe.ts'
import { signatureOf } from '../repository/signature.ts'
import type { MemberCalls, OwnFacts, OtherMember, RestartSettings } from '../ports.ts'
import { restoreFlagsOf } from '../restore/restore-flags.ts'

export interface IdentitySettings {
  readonly signature: Signature
  readonly formerToken?: string | undefined
  readonly restart: RestartSettings | undefined
  /** The flags with which `quorate restore` creates this member. */
  readonly restoreFlags: readonly string[]
}

export interface MemberCallParts extends IdentitySettings {
  readonly server: MemberServer
  readonly location: string
  readonly query: QueryCluster
  readonly tails: RevisionTails
  readonly isWriter: () => boolean
  readonly isStarting: () => boolean
  /** See `Absence`. */
  readonly wasAbsent: () => boolean
  readonly logger: Logger
}

const NO_USE = decodePlaceUse(new Uint8Array())

export function memberCalls(parts: MemberCallParts): MemberCalls {
  const { server, tails, logger } = parts
  return {
    ...memberPolls(server.view.applier),
    openTail: () => tails.openTail(),
    takeTail: (id) => tails.takeTail(id),
    closeTail: (id) => tails.closeTail(id),
    currentRevision: () => tails.currentRevision(),
    readChanges: (from, last) => readChanges(server.view, from, last),
    facts: () => factsOf(parts),
    confirmedFacts: async () =>
      (await server.view.readIndex.wait()) === 'ready' ? factsOf(parts) : undefined,
    timeOf: (revision) => server.view.applier.stamps.timeOf(revision),
    useRepository: (use) => useRepository(parts, use),
    onReplaced: (repositoryId, mayFence) => onReplaced(parts, repositoryId, mayFence),
    liftFence: () => setFence(parts, false),
    peers: () => peersOf(server),
    isAnyRunning: (clusterIds, notes) => isAnyRunning(clusterIds, notes, parts.query),
    log: (level, text) => logger[level](text),
  }
}

/** `asked` has the settings before their ports were bound. */
export function identitySettingsOf(config: Config, asked: Config): IdentitySettings {
  const restoreFlags = restoreFlagsOf(config)
  const formerToken = config.backup?.formerToken
  return {
    signature: signatureOf(asked),
    formerToken,
    restart: restartSettingsOf(config),
    restoreFlags,
  }
}

function restartSettingsOf(config: Config): RestartSettings | undefined {
  const { name, backup, discovery, initialCluster, initialClusterToken } = config
  if (backup?.restoresIfEmpty !== true || discovery !== undefined) return undefined
  // If --initial-cluster lacks this member, it cannot use the list to find the others.
  const members = initialCluster.ok ? initialCluster.members : [{ name, peerUrls: [] }]
  const listed = members.map((member) => member.name).toSorted()
  return { listed, foundingId: founding(name, members, initialClusterToken).clusterId }
}

function factsOf(parts: MemberCallParts): OwnFacts {
  const { server, signature, formerToken, restart, restoreFlags, location, isWriter } = parts
  const { applier } = server.view
  const { clusterId, memberId } = server.identity
  const { name = '', clientUrls = [] } = applier.membership.get(memberId) ?? {}
  return {
    clusterId,
    memberId,
    name,
    clientUrl: clientUrls[0] ?? '',
    restoreFlags,
    location,
    repositories: applier.repositories.list,
    signature,
    formerToken,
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

function useRepository(
  { server, location }: MemberCallParts,
  use: Partial<PlaceUse>,
): Promise<boolean> {
  const { memberId } = server.identity
  const { name = '', clientUrls = [] } = server.view.applier.membership.get(memberId) ?? {}
  const place = { ...NO_USE, ...use, location }
  return server.propose({ case: 'memberAttributes', value: { memberId, name, clientUrls, place } })
}

/** The leader decides once for each loss. A follower that starts waits for that decision. */
async function onReplaced(
  parts: MemberCallParts,
  placeId: string,
  mayFence: boolean,
): Promise<boolean> {
  const { server, isWriter, isStarting, wasAbsent } = parts
  if (server.view.applier.repositories.isContested) return true
  if (!isWriter()) return !isStarting()
  const hasPeerServed = (await peersOf(server)).some(
    ({ backup }) => backup !== undefined && !backup.isStarting && !backup.wasAbsent,
  )
  if (mayFence && wasAbsent() && !hasPeerServed && !(await setFence(parts, true))) return false
  return useRepository(parts, { placeId, isContested: true })
}

async function setFence({ server, logger }: MemberCallParts, isFenced: boolean): Promise<boolean> {
  if (fencesOf(server.view.applier).includes(SUPERSEDED_FENCE) === isFenced) return true
  const action = isFenced ? AlarmAction.ACTIVATE : AlarmAction.DEACTIVATE
  const value = { action, memberId: SUPERSEDED_FENCE, alarm: AlarmType.CORRUPT }
  const isDone = await server.propose({ case: 'alarm', value })
  if (isDone && isFenced)
    logger.error('not serving: another version of this cluster has its backup')
  else if (isDone) logger.warn('serving again: this cluster owns its backup')
  return isDone
}

function peersOf({ view, identity }: MemberServer): Promise<OtherMember[]> {
  const others = startedMembers(view.applier).filter(({ id }) => id !== identity.memberId)
  return Promise.all(
    others.map(async ({ id, name }) => {
      const report = await view.reports.of(id)
      const isLeader = id === view.raftNode.leader
      return { name, isLeader, backup: report?.backup }
    }),
  )
}

function startedMembers({ membership }: AppliedState): ClusterMember[] {
  return membership.members.filter(({ clientUrls }) => clientUrls.length > 0)
}

function roleOf(state: AppliedState): ClusterRole {
  if (state.standby.isFollowing) return 'standby'
  return fencesOf(state).some((id) => id !== SUPERSEDED_FENCE) ? 'fenced' : 'primary'
}

function fencesOf({ alarms }: AppliedState): string[] {
  return alarms.list().flatMap(({ memberId, type }) => (isFence(memberId, type) ? [memberId] : []))
}
