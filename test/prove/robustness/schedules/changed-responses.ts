/** Ways to falsify one response of a history, each with the rejection that it must cause. */

import type { ModelHistory, ModelOperation } from './etcd-model.ts'

export interface Change {
  readonly name: string
  readonly reason: RegExp
  /** Changes the history in place. Returns false if it has no suitable response. */
  readonly apply: (history: ModelHistory) => boolean
}

export const CHANGES: readonly Change[] = [
  {
    name: 'value',
    reason: /^linearization: illegal/,
    apply: ({ Operations }) =>
      changeValue(Operations.filter(({ Input }) => Input.Range?.Revision === 0).flatMap(valuesOf)),
  },
  {
    name: 'revision',
    reason: /^linearization: illegal/,
    apply: ({ Operations }) => {
      const puts = Operations.filter(isAcknowledgedPut).map(({ Output }) => Output)
      const taken = new Set(puts.map(({ Revision }) => Revision))
      const put = middleOf(puts.filter(({ Revision = 0 }) => taken.has(Revision - 1)))
      if (put?.Revision !== undefined) put.Revision--
      return put !== undefined
    },
  },
  {
    name: 'past-value',
    reason: /^serializable: response didn't match/,
    apply: ({ Operations }) => changeValue(Operations.filter(isPastRead).flatMap(valuesOf)),
  },
  {
    name: 'missing-event',
    reason: /^watch: broke Reliable/,
    apply: ({ Watches }) => {
      // A watch may start late and end early, so only an inner event is certainly missed.
      const inner = Watches.flatMap(({ Responses }) =>
        Responses.filter(({ Events }) => Events.length > 0).slice(1, -1),
      )
      return middleOf(inner)?.Events.pop() !== undefined
    },
  },
  {
    name: 'previous-value',
    reason: /^watch: incorrect event prevValue/,
    apply: ({ Watches }) => {
      const events = Watches.flatMap(({ Responses }) => Responses).flatMap(({ Events }) => Events)
      return changeValue(events.flatMap(({ PrevValue }) => PrevValue?.Value ?? []))
    },
  },
]

function middleOf<Item>(items: readonly Item[]): Item | undefined {
  return items[items.length >> 1]
}

function changeValue(values: readonly { Value: string }[]): boolean {
  const value = middleOf(values)
  if (value !== undefined) value.Value += '!'
  return value !== undefined
}

function valuesOf({ Output }: ModelOperation): { Value: string }[] {
  return Output.Range?.KVs.map(({ Value }) => Value) ?? []
}

function isPastRead({ Input, Output }: ModelOperation): boolean {
  const revision = Input.Range?.Revision ?? 0
  return revision > 0 && revision < (Output.Revision ?? 0)
}

function isAcknowledgedPut({ Input: { Txn }, Output }: ModelOperation): boolean {
  const isPut = Txn?.Conditions.length === 0 && Txn.OperationsOnSuccess[0]?.Type === 'put-operation'
  return isPut && Output.Revision !== undefined
}
