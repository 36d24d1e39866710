/** The entry point of the worker thread that audits tables (table-audit.ts). */

import { parentPort, workerData } from 'node:worker_threads'

import { auditTables } from './unchecked-tables.ts'

void auditTables(workerData as string).then((damage) => {
  if (damage !== undefined) parentPort?.postMessage(damage)
})
