/** `quorate backup FOLDER --list`: the times and revisions that can be restored. */

import { tableLines } from '../formats/table.ts'
import type { BackupStore } from '../../backup/backup-store.ts'
import {
  holesOf,
  readCatalog,
  silencesOf,
  type ClusterCatalog,
  type Span,
} from '../../backup/chain/catalog.ts'
import { timeText, type Position } from '../../backup/chain/position.ts'

interface Row {
  readonly fromMs: number
  readonly toMs: number
  readonly revisions: string
  readonly restorable: string
}

const HEADINGS = ['FROM', 'TO', 'REVISIONS', 'CAN BE RESTORED']

export async function listLines(store: BackupStore): Promise<string[]> {
  const clusters = await readCatalog(store)
  if (clusters.length === 0) throw new Error(`there are no backups in ${store.location}`)
  return clusters.flatMap((catalog) => {
    const rows = rowsOf(catalog).map(({ fromMs, toMs, revisions, restorable }) => {
      // Rounds inwards, so that both times work with --at.
      const from = Math.ceil(fromMs / 1000) * 1000
      return [timeText(from), timeText(Math.max(from, toMs)), revisions, restorable]
    })
    return [
      `cluster ${catalog.clusterId || 'unknown'}`,
      ...tableLines({ headings: HEADINGS, rows }),
    ]
  })
}

function rowsOf(catalog: ClusterCatalog): Row[] {
  const plain = catalog.plain.map(({ timeMs }) => {
    return { fromMs: timeMs, toMs: timeMs, revisions: '', restorable: 'one snapshot' }
  })
  const holes = holesOf(catalog).map(({ from, to }) => {
    const revisions = revisionsText(from.revision + 1, to.revision - 1)
    return { fromMs: from.timeMs, toMs: to.timeMs, revisions, restorable: 'nothing: a hole' }
  })
  const spans = catalog.spans.flatMap(spanRows)
  return [...spans, ...plain, ...holes].toSorted((a, b) => a.fromMs - b.fromMs)
}

function spanRows(span: Span): Row[] {
  if (span.snapshots.length === 0) return []
  const rows: Row[] = []
  let start = span.from
  for (const { from, to } of silencesOf(span)) {
    const restorable = 'only by revision'
    rows.push(stretch(start, from), {
      fromMs: from.timeMs,
      toMs: to.timeMs,
      revisions: '',
      restorable,
    })
    start = to
  }
  return [...rows, stretch(start, span.to)]
}

function stretch(from: Position, to: Position): Row {
  return {
    fromMs: from.timeMs,
    toMs: to.timeMs,
    revisions: revisionsText(from.revision, to.revision),
    restorable: to.timeMs > from.timeMs ? 'every second' : 'one snapshot',
  }
}

function revisionsText(first: number, last: number): string {
  if (first > last) return ''
  return first === last ? `${first}` : `${first} to ${last}`
}
