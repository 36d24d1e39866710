/**
 * Starts a thread that verifies the tables of a database that was opened unchecked
 * (unchecked-tables.ts).
 */

import { Worker } from 'node:worker_threads'

import {
  auditTables,
  checkReplaced,
  findReplacedDamage,
  keepUnchecked,
} from './unchecked-tables.ts'

/** The part of `Files` that verifies tables after a start. */
export interface TableAudit {
  /** See unchecked-tables.ts. */
  findReplacedDamage(directory: string): Promise<string | undefined>
  /** See unchecked-tables.ts. */
  keepUnchecked(directory: string): Promise<void>
  /** See unchecked-tables.ts. */
  checkReplaced(directory: string): Promise<string | undefined>
  readonly start: typeof startAudit
}

export const TABLE_AUDIT: TableAudit = {
  findReplacedDamage,
  keepUnchecked,
  checkReplaced,
  start: startAudit,
}

/** Reports the first damage to `onDamage`. Returns a function that stops the audit. */
function startAudit(
  directory: string,
  onDamage: (damage: string) => void,
  onReadError: (error: unknown) => void,
): () => void {
  let isOver = false
  const onFound = (damage: string | undefined): void => {
    if (!isOver && damage !== undefined) onDamage(damage)
  }
  const onFailed = (error: unknown): void => {
    if (!isOver) onReadError(error)
  }
  const auditHere = (): void => void auditTables(directory, () => isOver).then(onFound, onFailed)
  try {
    // This is the file's name after the build.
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
