/** One Go process that runs etcd's validators on many histories. */

import { spawn, type ChildProcess } from 'node:child_process'
import { createHash } from 'node:crypto'
import { closeSync, copyFileSync, openSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { createInterface } from 'node:readline'
import { cached, go } from '../../downloads.ts'
import { copyEtcdTests, ETCD_RELEASE } from '../../etcd-sources.ts'
import type { ModelHistory } from './etcd-model.ts'

const SOURCE = 'test/prove/robustness/schedules/validator.go'
const LOG = 'validator.log'
/** The limit of the search for a linearization, which usually takes milliseconds. */
const LIMIT_MS = 20_000

export interface Judgment {
  readonly type: 'accepted' | 'rejected' | 'timeout' | 'error'
  /** For example "linearization: illegal". */
  readonly reason: string
}

interface GoResult {
  readonly Validator: string
  readonly Status: string
  readonly Message: string
}

function program(): string {
  const hash = createHash('sha256').update(readFileSync(SOURCE)).digest('hex').slice(0, 8)
  const built = cached(`validator-${ETCD_RELEASE}-${hash}`, (folder) => {
    copyEtcdTests(folder)
    copyFileSync(SOURCE, join(folder, 'validator.go'))
    go(folder, 'build', '-ldflags=-s -w', '-o', 'validator', 'validator.go')
  })
  return join(built, 'validator')
}

/** A validator that did not run has the empty status, which is an error. */
function typeOf({ Validator, Status }: GoResult): Judgment['type'] {
  if (Status === 'Success') return 'accepted'
  if (Status === 'Timeout' || Status === 'DeadlineExceeded') return 'timeout'
  return Status === 'Failure' && Validator !== 'assumptions' ? 'rejected' : 'error'
}

export class Validator {
  readonly #folder: string
  readonly #child: ChildProcess
  readonly #lines: AsyncIterator<string, undefined>

  /** `folder` receives the log, and every history that is not accepted. */
  constructor(folder: string) {
    this.#folder = folder
    const log = openSync(join(folder, LOG), 'w')
    this.#child = spawn(program(), { cwd: folder, stdio: ['pipe', 'pipe', log] })
    closeSync(log)
    // `judge` reports the exit.
    this.#child.stdin?.on('error', () => undefined)
    this.#lines = createInterface(this.#child.stdout!)[Symbol.asyncIterator]()
  }

  async judge(name: string, history: ModelHistory): Promise<Judgment> {
    const job = `${JSON.stringify({ Name: name, LimitMs: LIMIT_MS, ...history })}\n`
    this.#child.stdin?.write(job)
    const { value } = await this.#lines.next()
    if (value === undefined) throw new Error(`the validator exited on ${name}; see ${LOG}`)
    const result = JSON.parse(value) as GoResult
    const type = typeOf(result)
    if (type !== 'accepted') writeFileSync(join(this.#folder, `${name}.json`), job)
    return { type, reason: `${result.Validator}: ${result.Message || result.Status || 'not run'}` }
  }

  close(): void {
    this.#child.kill('SIGKILL')
  }
}
