/** The `alarm` and `downgrade` commands. */

import type { EtcdClient } from '../../client/etcd-client.ts'
import { isFence, SUPERSEDED_FENCE } from '../../client/fence.ts'
import * as pb from '../../codec/generated/etcdserverpb.ts'
import type { Action, Invocation } from '../command-spec.ts'
import { printResponse } from '../formats/report.ts'
import { warn } from '../output.ts'
import { callAndPrint } from './request.ts'

const { alarm } = pb.MaintenanceService
const FENCE_WARNING =
  'Warning: this lifted the fence of "quorate promote". If the standby was promoted, both clusters ' +
  'accept writes now: stop this one, or run "quorate promote" again'
const SUPERSEDED_WARNING =
  'Warning: this cluster accepts writes again, although another version of its data owns its backup. ' +
  'It has no backup until you claim that repository, or give it another --backup-to'

export function listAlarms(invocation: Invocation): Promise<void> {
  return callAndPrint(invocation, alarm, {}, ({ alarms }) => alarms.map(alarmText))
}

export async function disarmAlarms({ client, flags }: Invocation): Promise<void> {
  const action = pb.AlarmRequest_AlarmAction.DEACTIVATE
  const alarms: pb.AlarmMember[] = []
  for (const active of await activeAlarms(client)) {
    alarms.push(...(await client.maintenance.alarm({ ...active, action })).alarms)
    if (!isFence(active.memberId, active.alarm)) continue
    warn(active.memberId === SUPERSEDED_FENCE ? SUPERSEDED_WARNING : FENCE_WARNING)
  }
  printResponse(flags, alarm, pb.encodeAlarmResponse({ alarms }), {
    simple: () => alarms.map(alarmText),
  })
}

export async function activeAlarms(client: EtcdClient): Promise<readonly pb.AlarmMember[]> {
  return (await client.maintenance.alarm({})).alarms
}

export function alarmName(member: pb.AlarmMember): string {
  return Object.entries(pb.AlarmType).find(([, type]) => type === member.alarm)?.[0] ?? 'UNKNOWN'
}

/** Go's protobuf library prints one space or two, depending on the build. This follows 3.7.4. */
function alarmText(member: pb.AlarmMember): string {
  const id = BigInt(`0x0${member.memberId}`)
  return `${id === 0n ? '' : `memberID:${id}  `}alarm:${alarmName(member)}`
}

export function downgrade(step: 'validate' | 'enable' | 'cancel'): Action {
  const { VALIDATE, ENABLE, CANCEL } = pb.DowngradeRequest_DowngradeAction
  const action = { validate: VALIDATE, enable: ENABLE, cancel: CANCEL }[step]
  return (invocation: Invocation<[version?: string]>) => {
    const request = { action, version: invocation.args[0] }
    return callAndPrint(invocation, pb.MaintenanceService.downgrade, request, ({ version }) => [
      `Downgrade ${step} success, cluster version ${version}`,
    ])
  }
}
