import { Socket } from 'node:net'
import { expect, test } from 'vitest'
import { QuestionTurns } from '../../../src/discovery/dns/question-turns.ts'
import { deferred } from '../../support/deferred.ts'

/** Takes longer than one slice on any machine. */
function work(): void {
  const endMs = performance.now() + 3
  while (performance.now() < endMs);
}

test("other clients are served between one client's pipelined questions", async () => {
  const done = deferred()
  const [many, one] = [new Socket(), new Socket()]
  const answered: string[] = []
  let turn = 0
  const nextTurn = (): void => {
    turn++
    if (answered.length < 11) setImmediate(nextTurn)
    else done.resolve()
  }
  const turns = new QuestionTurns((question, socket) => {
    work()
    answered.push(`${turn} ${String(question)}`)
    expect(socket.isPaused()).toBe(true)
  })
  const questions = Array.from({ length: 10 }, (_, i) => Buffer.from(`many ${i}`))
  turns.add(many, questions)
  turns.add(one, [Buffer.from('one')])
  setImmediate(nextTurn)
  await done.promise
  expect(answered.map((text) => text.replace(/^\d+ /, '')).slice(0, 3)).toEqual([
    'many 0',
    'one',
    'many 1',
  ])
  expect(new Set(answered.map((text) => text.split(' ')[0])).size).toBe(11)
})
