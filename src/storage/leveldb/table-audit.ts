/** Has a thread check the tables of a database that was opened without reading them (unchecked-tables.ts). */

import { Worker } from 'node:worker_threads'

import { auditTables, findReplacedDamage, keepUnchecked } from './unchecked-tables.ts'

/** What `Files` have where databases have tables that can be checked later. */
export interface TableAudit {
  /** See unchecked-tables.ts. */
  findReplacedDamage(directory: string): Promise<string | undefined>
  /** See unchecked-tables.ts. */
  keepUnchecked(directory: string): Promise<void>
  start(directory: string, onDamage: (damage: string) => void): () => void
}

export const TABLE_AUDIT: TableAudit = { findReplacedDamage, keepUnchecked, start: startAudit }

/** `onDamage` is told a phrase about the first damage. Returns what ends the audit. */
function startAudit(directory: string, onDamage: (damage: string) => void): () => void {
  let isOver = false
  const onFound = (damage: string | undefined): void => {
    if (!isOver && damage !== undefined) onDamage(damage)
  }
  const auditHere = (): void => void auditTables(directory, () => isOver).then(onFound)
  try {
    // The name of the file as it is compiled.
    const thread = new Worker(new URL('./audit-worker.js', import.meta.url), {
      workerData: directory,
    })
    thread.unref()
    thread.on('message', onFound)
    thread.on('error', auditHere)
    return () => {
      isOver = true
      void thread.terminate()
    }
  } catch {
    auditHere()
    return () => (isOver = true)
  }
}
