/**
 * Receives transport events before the server is ready for them. The peer port is opened first, so
 * that startup fails early if it is in use. Early messages are dropped, which Raft tolerates.
 */

import type { ClusterDescription } from '../../peer/cluster-query.ts'
import type { NewcomerAnswer, ReadmissionQuestion } from '../../peer/newcomer-codec.ts'
import type { Peer, SnapshotSink, TransportEvents } from '../../peer/ports.ts'
import type { MemberId, Message, MsgSnap } from '../../raft/types.ts'
import { NOT_READY, STRANGERS_MAX, type Peers } from './peers.ts'

export class PeerGateway implements TransportEvents {
  #peers: Peers | undefined
  /** The transport reports each unknown peer only once, so early reports are kept. */
  #strangers: Peer[] = []

  open(peers: Peers): void {
    this.#peers = peers
    for (const stranger of this.#strangers) peers.onStranger(stranger)
    this.#strangers = []
  }

  /** Describes the cluster to a joining member; undefined until the membership is known. */
  describeCluster(): ClusterDescription | undefined {
    return this.#peers?.describeCluster()
  }

  describeVersion(): object | undefined {
    return this.#peers?.describeVersion()
  }

  readmit(request: ReadmissionQuestion): Promise<NewcomerAnswer> {
    return this.#peers?.readmit(request) ?? Promise.resolve(NOT_READY)
  }

  onMessage(message: Message): void {
    this.#peers?.onMessage(message)
  }

  onUnreachable(id: MemberId): void {
    this.#peers?.onUnreachable(id)
  }

  onAbsent(id: MemberId): void {
    this.#peers?.onAbsent(id)
  }

  onCall(from: MemberId, request: Uint8Array): Promise<Uint8Array> {
    return this.#peers?.onCall(from, request) ?? Promise.reject(new Error('the member is starting'))
  }

  onSnapshot(message: MsgSnap, checkpoint: Uint8Array): SnapshotSink | undefined {
    return this.#peers?.onSnapshot(message, checkpoint)
  }

  onRemoved(): void {
    this.#peers?.onRemoved()
  }

  onStranger(peer: Peer): void {
    if (this.#peers === undefined) {
      this.#strangers = [...this.#strangers, peer].slice(-STRANGERS_MAX)
    } else this.#peers.onStranger(peer)
  }

  onForeign(id: MemberId): void {
    this.#peers?.onForeign(id)
  }
}
