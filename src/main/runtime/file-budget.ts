/**
 * Divides the limit on file descriptors between client connections and the databases. A database
 * that cannot open a file stops the process.
 */

/** File descriptors reserved for the two databases, their compactions and the process itself. */
const RESERVED_FILES = 1200

/** Returns the connection limit for all client URLs together. */
export function connectionsMax(openFiles: number, wanted: number): number {
  const left = Math.max(openFiles - RESERVED_FILES, Math.floor(openFiles / 4))
  return Math.max(1, Math.min(left, wanted))
}

/** Returns how many more tables may stay open. They get only what connections can never take. */
export function extraTablesMax(openFiles: number, connections: number, wanted: number): number {
  return Math.max(0, Math.min(openFiles - RESERVED_FILES - connections, wanted))
}
