/** The `member` commands and `move-leader`. */

import { askEach, withEndpoint } from '../../client/endpoints.ts'
import * as pb from '../../codec/etcdserverpb.ts'
import { shortId } from '../../server/short-id.ts'
import type { Invocation } from '../command-spec.ts'
import { quote } from '../formats/go-text.ts'
import { printResponse, type Method } from '../formats/report.ts'
import { callAndPrint, EMPTY_REQUEST } from './request.ts'

const { memberList, memberAdd, memberRemove, memberUpdate, memberPromote } = pb.ClusterService
const HEADINGS = ['ID', 'STATUS', 'NAME', 'PEER ADDRS', 'CLIENT ADDRS', 'IS LEARNER']

export async function list({
  client,
  flags,
}: Invocation<[], { consistency: string }>): Promise<void> {
  const request = pb.encodeMemberListRequest({ linearizable: flags.consistency === 'l' })
  const response = await client.call(memberList.path, request)
  const rows = pb.decodeMemberListResponse(response).members.map((member) => {
    const { id, name, peerUrls, clientUrls, isLearner } = member
    const status = name === '' ? 'unstarted' : 'started'
    return [shortId(id), status, name, peerUrls.join(), clientUrls.join(), String(isLearner)]
  })
  printResponse(flags, memberList, response, { table: { headings: HEADINGS, rows } })
}

export function add(
  invocation: Invocation<[name: string], { peerUrls: string; learner?: boolean }>,
): Promise<void> {
  const [name] = invocation.args
  const { peerUrls, learner } = invocation.flags
  const request = pb.encodeMemberAddRequest({ peerUrls: peerUrls.split(','), isLearner: learner })
  return callAndPrint(invocation, memberAdd, request, (response) => {
    const { header, member, members } = pb.decodeMemberAddResponse(response)
    const cluster = members.flatMap((one) =>
      one.peerUrls.map((url) => `${one.id === member?.id ? name : one.name}=${url}`),
    )
    return [
      changeText(member?.id, member?.isLearner ? 'added as learner to' : 'added to', header),
      '',
      `ETCD_NAME=${quote(name)}`,
      `ETCD_INITIAL_CLUSTER=${quote(cluster.join())}`,
      `ETCD_INITIAL_ADVERTISE_PEER_URLS=${quote(peerUrls)}`,
      'ETCD_INITIAL_CLUSTER_STATE="existing"',
    ]
  })
}

export function remove(invocation: Invocation<[id: string]>): Promise<void> {
  const request = pb.encodeMemberRemoveRequest({ id: invocation.args[0] })
  return change(invocation, memberRemove, request, 'removed from')
}

export function update(invocation: Invocation<[id: string], { peerUrls: string }>): Promise<void> {
  const { args, flags } = invocation
  const request = pb.encodeMemberUpdateRequest({ id: args[0], peerUrls: flags.peerUrls.split(',') })
  return change(invocation, memberUpdate, request, 'updated in')
}

export function promote(invocation: Invocation<[id: string]>): Promise<void> {
  const request = pb.encodeMemberPromoteRequest({ id: invocation.args[0] })
  return change(invocation, memberPromote, request, 'promoted in')
}

/** The responses of all three changes have the fields of a member list. */
function change(
  invocation: Invocation<[id: string]>,
  method: Method,
  request: Uint8Array,
  verb: string,
): Promise<void> {
  return callAndPrint(invocation, method, request, (response) => [
    changeText(invocation.args[0], verb, pb.decodeMemberListResponse(response).header),
  ])
}

function changeText(id: string | undefined, verb: string, header?: pb.ResponseHeader): string {
  const padded = (one = ''): string => shortId(one).padStart(16)
  return `Member ${padded(id)} ${verb} cluster ${padded(header?.clusterId)}`
}

export async function moveLeader(invocation: Invocation<[id: string]>): Promise<void> {
  const {
    args: [targetId],
    options,
  } = invocation
  const { status, moveLeader: method } = pb.MaintenanceService
  const results = await askEach(options, false, async (endpoint) => {
    const response = await withEndpoint(options, endpoint, (one) =>
      one.call(status.path, EMPTY_REQUEST),
    )
    return pb.decodeStatusResponse(response)
  })
  const found = results.find((one) => one.ok && one.answer.leader === one.answer.header?.memberId)
  if (!found?.ok) {
    const reasons = results.map(
      (one) => `${one.endpoint}: ${one.ok ? 'not the leader' : one.reason}`,
    )
    throw new Error(`the leader must be among --endpoints (${reasons.join('; ')})`)
  }
  const text = `Leadership transferred from ${shortId(found.answer.leader)} to ${shortId(targetId)}`
  const request = pb.encodeMoveLeaderRequest({ targetId })
  await withEndpoint(options, found.endpoint, (client) =>
    callAndPrint({ ...invocation, client }, method, request, text),
  )
}
