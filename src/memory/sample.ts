/** The inputs of the memory policy, and the port to the process that it governs. */

/** One reading of the process. */
export interface MemorySample {
  readonly nowMs: number
  /** Its own pages and their page tables. The kernel can reclaim mapped files, so they do not count. */
  readonly residentBytes: number
  /** The kernel's buffers for its sockets, or 0 if they cannot be read. */
  readonly socketBytes: number
  /** The objects in V8's heap, dead or alive, and the pages that hold them. */
  readonly heapBytes: number
  readonly heapPageBytes: number
  readonly bufferBytes: number
}

/** The ledger's totals. */
export interface ClientUse {
  /** The open connections, and the charges for them alone. */
  readonly connections: number
  readonly connectionBytes: number
  readonly heldBytes: number
  readonly drainingBytes: number
  readonly expectedBytes: number
}

/** A `full` collection is incremental. A `trim` blocks, and returns the heap's free pages to the system. */
export type Collection = 'scavenge' | 'full' | 'trim'

export interface GovernedProcess {
  /** Unless `isExact`, the kernel's figures may be a little old. */
  sample(isExact: boolean): MemorySample
  /** Returns the bytes that the kernel has yet to deliver, by a socket's inode. It is empty outside Linux. */
  sendQueues(): Promise<Map<number, number>>
  /** A scavenge and a trim are done on return, and a full collection when the promise resolves. */
  collect(collection: Collection): Promise<unknown>
  /** Sets by how much V8 lets its heap grow before it collects (with 0, V8 decides), and whether it compacts. */
  tuneHeap(growingPercent: number, compacts: boolean): void
  /** Frees the thread's garbage and blocks it, unless clients wait for it. */
  rest(ms: number): void
  /** Calls back after `ms`, or in the next turn for 0. It does not keep the process alive. */
  schedule(callback: () => void, ms: number): void
}
