import { EventEmitter } from 'node:events'
import { expect, test, vi } from 'vitest'
import { assert, AssertionError, failStop } from '../../src/base/assert.ts'
import { ConnectionGuard } from '../../src/base/connection-guard.ts'

function setUp() {
  const time = { ms: 0 }
  const logger = { debug: vi.fn(), info: vi.fn(), warn: vi.fn(), error: vi.fn() }
  const socket = { remoteAddress: '10.0.0.1', remotePort: 7, destroy: vi.fn() }
  return { time, logger, socket, guard: new ConnectionGuard(logger, { nowMs: () => time.ms }) }
}

function bug(): never {
  throw new TypeError('a bug')
}

test('leaves a connection alone while nothing throws', () => {
  const { guard, socket } = setUp()
  expect(guard.run(socket, () => failStop('the state', () => 5))).toBe(5)
  expect(socket.destroy).not.toHaveBeenCalled()
  expect(guard.count).toBe(0)
})

test('closes the connection whose listener throws', () => {
  const { guard, socket } = setUp()
  const emitter = new EventEmitter().on('data', bug)
  guard.cover(socket, emitter)
  emitter.emit('data')
  expect(socket.destroy).toHaveBeenCalledOnce()
})

test('counts every exception, and logs a repeated one once in ten seconds', () => {
  const { guard, socket, logger, time } = setUp()
  for (; time.ms < 15_000; time.ms += 10) guard.run(socket, bug)
  expect(guard.count).toBe(1500)
  expect(logger.error).toHaveBeenCalledTimes(2)
  expect(logger.error.mock.lastCall?.[1]).toMatchObject({ 'remote-addr': '10.0.0.1:7', count: 999 })
})

test('passes on a failed assertion, and an exception in a change to shared state', () => {
  const { guard, socket } = setUp()
  expect(() => guard.run(socket, () => assert(false, 'broken'))).toThrow(AssertionError)
  expect(() => guard.run(socket, () => failStop('the state', bug))).toThrow(AssertionError)
  expect(guard.count).toBe(0)
})

test("a write that fails inside a change to shared state closes only the writer's connection", () => {
  const { guard, socket } = setUp()
  const other = { destroy: vi.fn() }
  guard.run(other, () => failStop('the state', () => guard.run(socket, bug)))
  expect(socket.destroy).toHaveBeenCalledOnce()
  expect(other.destroy).not.toHaveBeenCalled()
})
