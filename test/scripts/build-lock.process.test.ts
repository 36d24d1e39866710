import { existsSync } from 'node:fs'
import { join } from 'node:path'
import { afterAll, expect, test, vi } from 'vitest'
// @ts-expect-error a script, without types
import { withLock } from '../../scripts/build-lock.mjs'
import { Child } from '../support/processes/child-process.ts'
import { TestBed } from '../support/processes/test-bed.ts'

const MODULE = new URL('../../scripts/build-lock.mjs', import.meta.url).href

const bed = new TestBed()
afterAll(() => bed.cleanUp())

const newLock = (): string => join(bed.temporaryDirectory(), 'new folder', 'build.lock')

test('a build is refused while another process holds the lock, and runs once that is killed', async () => {
  const lock = newLock()
  const code = `import(process.argv[1]).then(({ withLock }) => withLock(process.argv[2], () => {
    console.log('locked')
    Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0)
  }))`
  const holder = bed.track(new Child(process.execPath, ['-e', code, MODULE, lock]))
  await holder.waitForOutput(/^locked/)
  const work = vi.fn<() => void>()
  expect(withLock(lock, work, 1)).toBe(false)
  expect(work).not.toHaveBeenCalled()

  await holder.kill9()
  expect(withLock(lock, work, 1)).toBe(true)
  expect(work).toHaveBeenCalledOnce()
})

test('a build that throws releases the lock', () => {
  const lock = newLock()
  const work = (): never => {
    throw new Error('no compiler')
  }
  expect(() => withLock(lock, work)).toThrow('no compiler')
  expect(existsSync(lock)).toBe(false)
})
