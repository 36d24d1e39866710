/** Tracks, on the leader, for how long each follower has been behind, and whether it is gaining. */

import type { Clock } from '../../base/ports.ts'
import type { ProgressStatus, RaftStatus } from '../../raft/status.ts'
import type { MemberId } from '../../raft/types.ts'

/** The trend compares the lag with that of this many samples ago. */
const TREND_SAMPLES = 10

export interface FollowerLag {
  /** The time since it last had all that was committed one sample earlier. */
  readonly behindMs: number
  /** Its lag has shrunk, or it is receiving its first snapshot since it fell behind. */
  readonly isGaining: boolean
}

interface Track {
  match: number
  commit: number
  levelAtMs: number
  advancedAtMs: number
  snapshots: number
  /** The lag at the last samples, oldest first. */
  lags: number[]
  lag: FollowerLag
}

const LEVEL: FollowerLag = { behindMs: 0, isGaining: false }

export class FollowerLags {
  readonly isConnected: (id: MemberId) => boolean
  readonly #clock: Clock
  readonly #tracks = new Map<MemberId, Track>()

  constructor(clock: Clock, isConnected: (id: MemberId) => boolean) {
    this.#clock = clock
    this.isConnected = isConnected
  }

  /** Empty unless this member leads. */
  get connected(): MemberId[] {
    return [...this.#tracks.keys()].filter(this.isConnected)
  }

  /** An unreachable member has no lag to report: it is reported as unreachable. */
  of(id: MemberId): FollowerLag {
    return (this.isConnected(id) ? this.#tracks.get(id)?.lag : undefined) ?? LEVEL
  }

  /** The time since it last was level, acknowledged new entries, or was receiving a snapshot. */
  stalledMs(id: MemberId): number {
    const nowMs = this.#clock.nowMs()
    return nowMs - (this.#tracks.get(id)?.advancedAtMs ?? nowMs)
  }

  onSnapshot(id: MemberId): void {
    const track = this.#trackOf(id)
    track.snapshots++
    track.advancedAtMs = this.#clock.nowMs()
  }

  /** Call this about once a second. */
  sample({ id: own, commit, progress }: RaftStatus): void {
    for (const id of this.#tracks.keys()) if (!progress.has(id)) this.#tracks.delete(id)
    for (const [id, follower] of progress) if (id !== own) this.#sampleOne(id, follower, commit)
  }

  #sampleOne(id: MemberId, { match, state }: ProgressStatus, commit: number): void {
    const nowMs = this.#clock.nowMs()
    const track = this.#trackOf(id)
    const isReceiving = state === 'StateSnapshot' && this.isConnected(id)
    const isLevel = match >= track.commit && !isReceiving
    const entries = Math.max(0, commit - match)
    if (isLevel) {
      track.levelAtMs = nowMs
      track.snapshots = 0
    }
    if (isLevel || isReceiving || match > track.match) track.advancedAtMs = nowMs
    track.match = match
    track.commit = commit
    // The trend starts when entries begin to flow.
    const earlier = isReceiving || !this.isConnected(id) ? [] : track.lags.slice(-TREND_SAMPLES)
    track.lags = [...earlier, entries]
    const isShrinking = entries < (track.lags[0] ?? entries)
    track.lag = {
      behindMs: Math.round(nowMs - track.levelAtMs),
      isGaining: !isLevel && (isReceiving ? track.snapshots <= 1 : isShrinking),
    }
  }

  #trackOf(id: MemberId): Track {
    const nowMs = this.#clock.nowMs()
    const track = this.#tracks.get(id) ?? {
      match: 0,
      commit: 0,
      levelAtMs: nowMs,
      advancedAtMs: nowMs,
      snapshots: 0,
      lags: [],
      lag: LEVEL,
    }
    this.#tracks.set(id, track)
    return track
  }
}
