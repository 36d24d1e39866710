/**
 * Log destinations: standard streams and files. Names that refer to the same file share one writer,
 * so that nothing is written to a file that has been rotated. Writes are synchronous, and their
 * failures never reach the caller.
 */

import { closeSync, fstatSync, mkdirSync, openSync, realpathSync } from 'node:fs'
import { dirname } from 'node:path'
import { pino } from 'pino'
import type { LogRotation } from '../../config/log-rotation.ts'
import { FullLogs } from './full-logs.ts'

const MAX_UNWRITTEN_BYTES = 1024 * 1024

export type StandardStream = 'stdout' | 'stderr'

export interface LogOutput {
  /** Undefined for a file. */
  readonly stream?: StandardStream
  write(line: string): void
}

export class LogOutputs {
  readonly #rotation: LogRotation | undefined
  readonly #files = new Map<string, LogFile>()
  #isClosed = false

  constructor(rotation: LogRotation | undefined) {
    this.#rotation = rotation
  }

  /** Opens `stderr`, `stdout` or paths, without duplicates. Throws if a file cannot be opened. */
  open(names: readonly string[]): ReadonlySet<LogOutput> {
    return new Set(
      [...new Set(names)].map((name) =>
        name === 'stdout' || name === 'stderr' ? this.#standard(name) : this.#file(name),
      ),
    )
  }

  /** Reopens the files by name. One that cannot be reopened keeps its old descriptor. */
  reopen(onFailure: (error: unknown) => void): void {
    for (const file of this.#files.values()) {
      try {
        file.reopen()
      } catch (error) {
        onFailure(error)
      }
    }
  }

  /** Later lines are discarded. */
  close(): void {
    this.#isClosed = true
    for (const file of this.#files.values()) file.close()
  }

  #standard(stream: StandardStream): LogOutput {
    const write = writerTo(stream === 'stdout' ? 1 : 2)
    return {
      stream,
      write: (line) => {
        if (!this.#isClosed) write(line)
      },
    }
  }

  #file(name: string): LogFile {
    try {
      const fd = openFile(name)
      const { dev, ino } = fstatSync(fd)
      const identity = `${dev}:${ino}`
      const known = this.#files.get(identity)
      if (known !== undefined) {
        closeSync(fd)
        return known
      }
      const file = new LogFile(name, fd, this.#rotation)
      this.#files.set(identity, file)
      return file
    } catch (error) {
      throw new Error(`cannot open the log output ${name}`, { cause: error })
    }
  }
}

class LogFile implements LogOutput {
  readonly #name: string
  readonly #fullLogs: FullLogs | undefined
  #fd: number | undefined
  #write: (line: string) => void

  constructor(name: string, fd: number, rotation: LogRotation | undefined) {
    this.#name = name
    this.#fd = fd
    this.#write = writerTo(fd)
    // Pipes and devices are not rotated.
    if (rotation !== undefined && fstatSync(fd).isFile())
      this.#fullLogs = new FullLogs(realpathSync(name), rotation)
  }

  write(line: string): void {
    if (this.#fd === undefined) return
    try {
      if (this.#fullLogs?.makeRoom(line) === true) this.#openAgain()
    } catch {
      // The line goes to the rotated file instead.
    }
    this.#write(line)
  }

  reopen(): void {
    this.#openAgain()
    this.#fullLogs?.onReopened(realpathSync(this.#name))
  }

  close(): void {
    if (this.#fd !== undefined) closeSync(this.#fd)
    this.#fd = undefined
  }

  #openAgain(): void {
    const fd = openFile(this.#name)
    this.close()
    this.#fd = fd
    this.#write = writerTo(fd)
  }
}

/**
 * Writes block while a pipe is full. On a full disk, lines are buffered up to a limit and retried
 * with the next line. A closed pipe is abandoned.
 */
function writerTo(fd: number): (line: string) => void {
  const destination = pino.destination({ fd, sync: true, maxLength: MAX_UNWRITTEN_BYTES })
  destination.on('error', () => {})
  return (line) => void destination.write(line)
}

function openFile(path: string): number {
  mkdirSync(dirname(path), { recursive: true })
  return openSync(path, 'a', 0o600)
}
