/** The entry point of the worker thread that reads parts of tables and verifies their records. */

import { parentPort } from 'node:worker_threads'

import { assert } from '../../base/assert.ts'
import { readTable } from './level-files.ts'
import { TableCursor, type TablePart } from './level-table.ts'
import { isRecordIntact } from '../record-codec.ts'
import type { TableRequest, TableResponse } from './table-reader.ts'

assert(parentPort !== null, 'this file runs in a worker thread')
const port = parentPort
port.on('message', (request: TableRequest) => {
  void answer(request).then((response) => port.postMessage(response))
})

async function answer(request: TableRequest): Promise<TableResponse> {
  const { id, directory, memory, part } = request
  const { content } = await readTable(directory, request, Buffer.from(memory), part)
  return { id, isWhole: Buffer.isBuffer(content) && areRecordsWhole(content, part) }
}

function areRecordsWhole(bytes: Buffer, { blocks }: TablePart): boolean {
  try {
    const cursor = new TableCursor(bytes, blocks)
    while (cursor.next()) {
      const { keyView, keyLength, view, valueStart, valueEnd } = cursor
      if (cursor.isDeletion) continue
      if (!isRecordIntact(keyView, keyLength, view, valueStart, valueEnd)) return false
    }
    return true
  } catch {
    return false
  }
}
