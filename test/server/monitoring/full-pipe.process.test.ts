/** A reader of the log that stops reading does not stop the member. */

import { execFileSync } from 'node:child_process'
import { closeSync, constants, openSync, readSync, writeSync } from 'node:fs'
import { join } from 'node:path'
import { afterEach, expect, onTestFinished, test } from 'vitest'
import { LineWriter } from '../../../src/server/monitoring/line-writer.ts'
import { Child } from '../../support/processes/child-process.ts'
import { READY, serverArguments, TestBed } from '../../support/processes/test-bed.ts'
import { serverCommand } from '../../support/programs/programs.ts'
import { until } from '../../support/until.ts'

const bed = new TestBed()
afterEach(() => bed.cleanUp())

class FullPipe {
  readonly path = join(bed.temporaryDirectory(), 'pipe')
  readonly fd: number
  #text = ''

  constructor() {
    execFileSync('mkfifo', [this.path])
    this.fd = openSync(this.path, constants.O_RDWR | constants.O_NONBLOCK)
    onTestFinished(() => closeSync(this.fd))
    writeSync(this.fd, Buffer.alloc(4 * 1024 * 1024, ' '))
  }

  /** Returns all that has been written to it so far. Throws if there is nothing new. */
  read(): string {
    const buffer = Buffer.alloc(1024 * 1024)
    this.#text += buffer.toString('latin1', 0, readSync(this.fd, buffer))
    return this.#text.trimStart()
  }
}

test.each(['stdout', 'a path'])('a member serves while the pipe at %s is full', async (kind) => {
  const pipe = new FullPipe()
  const outputs = ['--log-outputs', `${kind === 'stdout' ? kind : pipe.path},stderr`]
  const { args } = await serverArguments(join(bed.temporaryDirectory(), 'data'), { args: outputs })
  const words = ['-c', 'exec "$@" >"$0"', pipe.path, ...serverCommand(), ...args]
  await bed.track(new Child('sh', words)).waitForOutput(READY)
  await until('the lines that waited arrive', () => READY.test(pipe.read()))
})

test('lines beyond 1 MiB are dropped, and counted once the pipe takes lines again', async () => {
  const pipe = new FullPipe()
  const dropped: number[] = []
  const writer = new LineWriter(pipe.fd, (lines) => dropped.push(lines))
  const lines = Array.from({ length: 1100 }, (_, i) => `${i}\n`.padStart(1024, '.'))
  for (const line of lines) writer.write(line)
  expect(dropped).toEqual([])
  await until('the kept lines arrive', () => pipe.read() === lines.slice(0, 1024).join(''))
  expect(dropped).toEqual([76])
})
