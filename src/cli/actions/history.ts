/** `history`: lists when keys changed, and by whom. */

import { isUtf8 } from 'node:buffer'
import { once } from 'node:events'
import { sizeText } from '../../base/amounts.ts'
import { keyToBytes } from '../../base/key.ts'
import { changePages, problemWith, revisionsAround } from '../../client/history.ts'
import { localTime } from '../../client/local-time.ts'
import * as pb from '../../codec/generated/historypb.ts'
import { harmlessJson } from '../../config/texts.ts'
import { looksSecret, MASK } from '../../transfer/secret-names.ts'
import type { Invocation } from '../command-spec.ts'
import { leaseText, quote } from '../formats/go-text.ts'
import { jsonText } from '../formats/json.ts'
import { print, warn } from '../output.ts'
import { textOfKey } from '../raw-text.ts'
import {
  changesSecret,
  differsAfter,
  diffLines,
  hasSeveralLines,
  maskedValue,
  SECRET_CHANGED,
  type DiffFlags,
} from '../revert/value-diff.ts'
import { showTime, warnIfBeforeFirstWrite } from '../time-argument.ts'
import { backupOf, rangeOf, type FromFlags, type RangeArgs, type RangeFlags } from './request.ts'

interface HistoryFlags extends RangeFlags, FromFlags, DiffFlags {
  readonly since?: number
  readonly limit?: number
}

type HistoryInvocation = Invocation<RangeArgs, HistoryFlags>

/** A line shows this many characters of a value. */
const SHOWN_LENGTH = 32
/** The characters that are shown before the first difference between two values. */
const CONTEXT_LENGTH = 12
/** A longer cell does not widen its column. */
const COLUMN_MAX = 48
const HEADINGS = ['TIME', 'REVISION', 'USER', 'KEY', 'CHANGE']
const ONLY_KEPT =
  "earlier rows show only each key's last change, and may be older if their time is unknown"
const PLAIN = /^[^\s"\\\p{C}]+$/u

const { REQUEST, LEASE_EXPIRY } = pb.Change_Origin
const { FOUND, COMPACTED, FUTURE } = pb.RevisionAtResponse_Result

export async function history(invocation: HistoryInvocation): Promise<void> {
  const { args, flags, client } = invocation
  const isJson = flags.writeOut === 'json'
  const range = rangeOf(args, flags)
  const from = backupOf(flags)
  if (flags.since !== undefined) showTime('--since', flags.since)
  const widths = HEADINGS.map(() => 0)
  let count = 0
  let compacted = 0
  let isAbridged = false
  // The query asks for whole values, because a part of a secret may not be recognized as one.
  const query = { ...range, limit: flags.limit }
  const pages =
    from === undefined
      ? changePages(client, { ...query, afterRevision: await startOf(invocation) })
      : (await import('./from-backup.ts')).changesInBackup(from, query, flags)
  for await (const { changes, more, compactRevision } of pages) {
    print(
      isJson
        ? changes.map(jsonOf).map(harmlessJson)
        : pageLines(changes, count === 0, widths, flags),
    )
    isAbridged ||= !isJson && !showsDiffs(flags) && changes.some(hidesChange)
    count += changes.length
    compacted = more ? 0 : compactRevision
    if (process.stdout.writableNeedDrain) await once(process.stdout, 'drain')
  }
  if (isAbridged) warn('some rows show only a part of their change; add --full to see all of it')
  const hint = range.rangeEnd === '' ? '; for a folder, add --prefix' : ''
  if (count === 0 && !isJson) warn(`no changes found${hint}`)
  if (flags.since === undefined && compacted > 1) {
    warn(`the history before revision ${compacted} is compacted`)
  }
}

/** Returns the last revision that is certainly older than `--since`, and warns if it is a guess. */
async function startOf({ flags: { since }, client }: HistoryInvocation): Promise<number> {
  if (since === undefined) return 0
  const found = await revisionsAround(client, since - 1)
  const { result, earliestRevision, latestRevision } = found
  if (result === FUTURE) throw new Error(problemWith(found, since))
  if (result === FOUND) warnIfBeforeFirstWrite(latestRevision)
  else if (result === COMPACTED) warn(`${problemWith(found, since)}; ${ONLY_KEPT}`)
  else warn(`changes up to revision ${latestRevision} may be older than ${localTime(since)}`)
  return earliestRevision
}

/** Scripts rely on one line for each change. */
function showsDiffs({ full }: DiffFlags): boolean {
  return full || process.stdout.isTTY
}

function pageLines(
  changes: readonly pb.Change[],
  isFirst: boolean,
  widths: number[],
  flags: DiffFlags,
): string[] {
  const headings = isFirst && changes.length > 0 ? [HEADINGS] : []
  const cells = changes.map((change) => cellsOf(change, !flags.showSecrets))
  return aligned([...headings, ...cells], widths).flatMap((row, at) => {
    const change = changes[at - headings.length]
    if (change === undefined || !needsDiff(change, flags)) return [row]
    return [row, ...diffLines(change.previous?.data, change.value?.data, flags)]
  })
}

function needsDiff(change: pb.Change, flags: DiffFlags): boolean {
  const masks = !flags.showSecrets
  if (!showsDiffs(flags) || (masks && looksSecret(change.key))) return false
  const shown = masks ? maskedChange(change) : change
  const values = [shown.previous, shown.value].flatMap((value) => value?.data ?? [])
  if (values.every(({ length }) => length <= SHOWN_LENGTH)) return false
  if (flags.full) return true
  return values.length === 2 && (values.some(hasSeveralLines) || hidesChange(shown))
}

/** Whether the row of an update may leave out a difference between two texts. */
function hidesChange({ value, previous }: pb.Change): boolean {
  if (value === undefined || previous === undefined) return false
  const old = decodeIfText(previous)
  const now = decodeIfText(value)
  if (old === undefined || now === undefined) return false
  return differsAfter(old, now, excerptStart(old, now) + SHOWN_LENGTH)
}

function cellsOf(change: pb.Change, masks: boolean): string[] {
  const { key, revision, origin, timeMs, user } = change
  const isExact = origin === REQUEST || origin === LEASE_EXPIRY
  const time = timeMs === 0 ? 'unknown' : `${isExact ? '' : 'before '}${localTime(timeMs)}`
  const name = user === '' ? '-' : word(user)
  const author = isExact ? name : 'unknown'
  return [
    time,
    String(revision),
    author,
    word(textOfKey(key)),
    masks ? maskedText(change) : changeText(change),
  ]
}

function maskedChange(change: pb.Change): pb.Change {
  const masked = (value?: pb.Value): pb.Value | undefined =>
    value && { ...value, data: maskedValue(value.data) }
  return { ...change, value: masked(change.value), previous: masked(change.previous) }
}

function maskedText(change: pb.Change): string {
  const { key, value, previous } = change
  if (!looksSecret(key)) {
    const isSecretChanged = value && previous && changesSecret(previous.data, value.data)
    return changeText(maskedChange(change)) + (isSecretChanged ? SECRET_CHANGED : '')
  }
  if (value === undefined) return changeText({ ...change, previous: undefined })
  return `${change.version === 1 ? 'created' : 'set to'} ${MASK}`
}

function changeText({ value, previous, version, origin }: pb.Change): string {
  if (value === undefined) {
    const verb = origin === LEASE_EXPIRY ? 'lease expired' : 'deleted'
    return previous === undefined ? verb : `${verb}, was ${valueText(previous)}`
  }
  if (previous === undefined) return `${version === 1 ? 'created' : 'set to'} ${valueText(value)}`
  const start = excerptStart(decodeIfText(previous) ?? '', decodeIfText(value) ?? '')
  return `${valueText(previous, start)} → ${valueText(value, start)}`
}

function excerptStart(old: string, now: string): number {
  let same = 0
  while (same < old.length && old[same] === now[same]) same++
  const isHidden = same >= SHOWN_LENGTH - CONTEXT_LENGTH && old !== now
  return isHidden && Math.max(old.length, now.length) > SHOWN_LENGTH ? same - CONTEXT_LENGTH : 0
}

/** Shows the part of a value from the character `start` on, and its size if that is not all. */
function valueText(value: pb.Value, start = 0): string {
  const text = decodeIfText(value)
  if (text === undefined) return `(binary, ${sizeText(value.totalBytes)})`
  if (start === 0 && text.length <= SHOWN_LENGTH) return word(text)
  const end = start + SHOWN_LENGTH
  // Drop the halves of characters that the cut has split.
  const part = text.slice(start, end).replaceAll(/\p{Cs}/gu, '')
  const shown = `${start > 0 ? '…' : ''}${part}${end < text.length ? '…' : ''}`
  return `${word(shown)} (${sizeText(value.totalBytes)})`
}

/** Returns undefined for a binary value. */
function decodeIfText({ data }: pb.Value): string | undefined {
  return isUtf8(data) && !data.includes(0) ? Buffer.from(data).toString() : undefined
}

/** Quotes text that is empty, or has spaces or characters that a terminal would act on. */
function word(text: string): string {
  if (PLAIN.test(text)) return text
  // Single quotes keep JSON readable.
  const quoted = quote(text)
  return text.includes('"') && !text.includes("'")
    ? `'${quoted.slice(1, -1).replaceAll('\\"', '"')}'`
    : quoted
}

/** Pads the cells to `widths`, which grow as needed and carry over to the next page. */
function aligned(rows: readonly (readonly string[])[], widths: number[]): string[] {
  for (const row of rows) {
    for (const [column, { length }] of row.entries()) {
      if (length <= COLUMN_MAX) widths[column] = Math.max(widths[column] ?? 0, length)
    }
  }
  const line = (row: readonly string[]): string =>
    row.map((cell, column) => cell.padEnd(widths[column] ?? 0)).join('  ')
  return rows.map((row) => line(row).trimEnd())
}

function jsonOf(change: pb.Change): string {
  const { key, revision, version, value, previous, origin, timeMs, user } = change
  const time = timeMs === 0 ? undefined : (new Date(timeMs).toJSON() ?? undefined)
  const lease = (value ?? previous)?.lease ?? 0n
  return jsonText({
    revision,
    [origin === REQUEST || origin === LEASE_EXPIRY ? 'time' : 'time_before']: time,
    user: user === '' ? undefined : user,
    type: typeOf(change),
    key: keyToBytes(key),
    version,
    value: value?.data,
    prev_value: previous?.data,
    lease: lease === 0n ? undefined : leaseText(lease),
  })
}

function typeOf({ value, origin }: pb.Change): string {
  if (value !== undefined) return 'PUT'
  return origin === LEASE_EXPIRY ? 'EXPIRE' : 'DELETE'
}
