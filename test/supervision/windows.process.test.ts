/** A supervised program on Windows, which has no process groups and no signals but Ctrl-C. */

import childProcess from 'node:child_process'
import { EventEmitter } from 'node:events'
import { syncBuiltinESMExports } from 'node:module'
import { setImmediate as nextTurn } from 'node:timers/promises'
import { expect, onTestFinished, test, vi } from 'vitest'
import { SupervisedProgram } from '../../src/supervision/supervised-program.ts'

function start() {
  const child = Object.assign(new EventEmitter(), { pid: 42, exitCode: null, kill: vi.fn() })
  const spawn = vi.spyOn(childProcess, 'spawn').mockReturnValue(child as never)
  const spawnSync = vi.spyOn(childProcess, 'spawnSync').mockReturnValue({} as never)
  syncBuiltinESMExports()
  onTestFinished(() => {
    vi.restoreAllMocks()
    syncBuiltinESMExports()
  })
  vi.spyOn(process, 'platform', 'get').mockReturnValue('win32')
  const on = vi.spyOn(process, 'on').mockReturnValue(process)
  const beforeStop = vi.fn(() => Promise.resolve())
  const program = new SupervisedProgram(['app'], { beforeStop })
  onTestFinished(() => program.close())
  return { child, program, beforeStop, spawn, spawnSync, listeners: new Map(on.mock.calls) }
}

test('the program shares the console, and nothing else is started', () => {
  const { spawn, listeners } = start()
  expect(spawn.mock.calls).toMatchObject([['app', [], { detached: false }]])
  expect(listeners.has('SIGWINCH')).toBe(false)
})

test('the first Ctrl-C lets the program stop by itself, and the second kills it', async () => {
  const { child, beforeStop, listeners } = start()
  for (const kills of [0, 1]) {
    listeners.get('SIGINT')?.()
    await nextTurn()
    expect(child.kill).toHaveBeenCalledTimes(kills)
  }
  expect(beforeStop).toHaveBeenCalledOnce()
})

// This holds on every platform, but real signals that come so close together may merge anyway.
test('a signal that is repeated during the drain is passed on once', async () => {
  const { child, listeners } = start()
  listeners.get('SIGTERM')?.()
  listeners.get('SIGTERM')?.()
  await nextTurn()
  expect(child.kill.mock.calls).toEqual([['SIGTERM']])
})

test('terminating the program kills its children too', () => {
  const { program, spawnSync } = start()
  program.terminate(1000)
  expect(spawnSync.mock.calls).toMatchObject([['taskkill', ['/pid', '42', '/t', '/f'], {}]])
})
