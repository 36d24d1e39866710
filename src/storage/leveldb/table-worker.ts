/** The entry point of the worker thread that reads tables and verifies their records. */

import { parentPort } from 'node:worker_threads'

import { assert } from '../../base/assert.ts'
import { readTable } from './level-files.ts'
import { TableCursor } from './level-table.ts'
import { isRecordIntact } from '../record-codec.ts'
import type { TableRequest } from './table-reader.ts'

assert(parentPort !== null, 'this file runs in a worker thread')
const port = parentPort
port.on('message', (request: TableRequest) => {
  void isTableWhole(request).then((isWhole) => port.postMessage(isWhole))
})

async function isTableWhole(request: TableRequest): Promise<boolean> {
  const { directory, memory } = request
  const { content } = await readTable(directory, request, Buffer.from(memory))
  return Buffer.isBuffer(content) && areRecordsWhole(content)
}

function areRecordsWhole(table: Buffer): boolean {
  try {
    const cursor = new TableCursor(table)
    while (cursor.next()) {
      const { keyView, keyLength, tableView, valueStart, valueEnd } = cursor
      if (cursor.isDeletion) continue
      if (!isRecordIntact(keyView, keyLength, tableView, valueStart, valueEnd)) return false
    }
    return true
  } catch {
    return false
  }
}
