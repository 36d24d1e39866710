/** A trace: the steps of all members of one schedule, in the terms of specs/QuorateTrace.tla. */

export type Value = string | number | ReadonlySet<number> | readonly Value[]

/**
 * A message. The fields depend on the kind:
 *
 *     app, heartbeat, snapshot   previous index and term, number of entries, commit index
 *     vote                       last index and term
 *     accept                     match index
 *     refuse                     commit index and its term
 *     grant, reject              none
 */
export type Summary = readonly [kind: string, from: number, to: number, term: number, ...number[]]

/** A member's state after a call. `members` is empty until it has replayed its log. */
export type StateLine = readonly [
  name: 'State',
  member: number,
  term: number,
  vote: number,
  role: string,
  lastIndex: number,
  lastTerm: number,
  commit: number,
  members: readonly [] | readonly [voters: ReadonlySet<number>, learners: ReadonlySet<number>],
  matches: readonly (readonly [member: number, index: number])[],
]

/** The name of a step, followed by its member or message, and further arguments. */
export type Line = readonly [name: string, ...Value[]]

/** The events that make a trace worth validating. */
export const EVENTS = [
  'elections',
  'crashes',
  'crashes during a write',
  'snapshots',
  'membership changes',
  'truncated logs',
  "votes after a leader's exit",
  'commits learned from a refusal',
  'vote requests during a write',
] as const
export type Event = (typeof EVENTS)[number]

export interface Trace {
  /** Members are numbered from 1, founders first. */
  readonly members: number
  readonly founders: number
  /** The founders' first commit index. */
  readonly commit: number
  readonly lines: readonly Line[]
  readonly events: readonly Event[]
}

/** Formats a value as TLA+. */
export function textOf(value: Value): string {
  if (typeof value !== 'object') return JSON.stringify(value)
  const items = [...value].map(textOf).join(',')
  return value instanceof Set ? `{${items}}` : `<<${items}>>`
}

export function moduleOf(traces: readonly Trace[]): string {
  const records = traces.map(({ founders, commit, lines }) => {
    const text = lines.map(textOf).join(',\n')
    return `[founders |-> ${founders}, commit |-> ${commit}, lines |-> <<\n${text}>>]`
  })
  return `---- MODULE Traces ----
MemberCount == ${Math.max(...traces.map(({ members }) => members))}
Traces == <<\n${records.join(',\n')}>>
====
`
}
