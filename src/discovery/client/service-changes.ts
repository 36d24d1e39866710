/** Streams additions and removals of service instances. */

import { Event_EventType, type Event } from '../../codec/mvccpb.ts'
import type { EtcdClient } from '../../client/etcd-client.ts'
import { Namespace } from '../../client/library/namespace.ts'
import { watchAndResume } from '../../client/watch.ts'
import {
  instanceOf,
  rangeOfScope,
  type ServiceInstance,
  type ServiceScope,
} from '../service-instance.ts'

export interface ServiceChange {
  readonly type: 'added' | 'removed'
  readonly instance: ServiceInstance
}

/**
 * Yields the changes after `revision`. Throws when the watch is cancelled. When the member fails,
 * it resumes on another, unless `onBreak` throws.
 */
export async function* serviceChanges(
  client: EtcdClient,
  scopes: readonly ServiceScope[],
  revision: number,
  onBreak: (error: unknown) => void,
  names = new Namespace(),
): AsyncGenerator<ServiceChange, void> {
  const watches = scopes.map((scope) => ({
    ...names.enclose(rangeOfScope(scope)),
    after: revision,
    prevKv: true,
  }))
  const zone = scopes[0]?.zone ?? ''
  for await (const { response } of watchAndResume(client, watches, { onBreak })) {
    const { events, canceled, cancelReason } = response
    if (canceled) throw new Error(`the watch was cancelled: ${cancelReason}`)
    for (const event of events) yield* changesIn(event, zone, names)
  }
}

/** An updated instance is reported as removed and then added. */
function* changesIn(
  { type, kv, prevKv }: Event,
  zone: string,
  names: Namespace,
): Generator<ServiceChange> {
  const before = prevKv && instanceOf(names.strip(prevKv), zone)
  const after = type === Event_EventType.PUT && kv ? instanceOf(names.strip(kv), zone) : undefined
  if (JSON.stringify(before) === JSON.stringify(after)) return
  if (before !== undefined) yield { type: 'removed', instance: before }
  if (after !== undefined) yield { type: 'added', instance: after }
}
