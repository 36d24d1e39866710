import { expect, test } from 'vitest'
import { Progress } from '../../../src/cli/process/progress.ts'

/** Copies a quarter of 4,000 keys in each step, fails, and returns everything that was written. */
async function outputOf(terminal: object, stepMs: number): Promise<string[]> {
  const written: string[] = []
  let nowMs = 0
  const output = { ...terminal, write: (text: string) => written.push(text) }
  const work = new Progress(output, () => nowMs).during(async (progress) => {
    for (const keys of [0, 1000, 1000]) {
      progress.add('copying', keys, 4000, 'keys')
      nowMs += stepMs
    }
    throw new Error('broken')
  })
  await expect(work).rejects.toThrow('broken')
  return written
}

test('progress redraws one line on a terminal, and clears it even after a failure', async () => {
  expect(await outputOf({ isTTY: true }, 30_000)).toEqual([
    '\rcopying █████░░░░░░░░░░░░░░░  25%  1,000 of 4,000 keys, 2 min left\u001b[K',
    '\rcopying ██████████░░░░░░░░░░  50%  2,000 of 4,000 keys, 1 min left\u001b[K',
    '\r\u001b[K',
  ])
})

test('progress estimates no time in its first second', async () => {
  expect((await outputOf({ isTTY: true }, 600)).map((line) => line.includes('left'))).toEqual([
    false,
    true,
    false,
  ])
})

test('progress fits a narrow terminal', async () => {
  const [line] = await outputOf({ isTTY: true, columns: 10 }, 1000)
  expect(line).toBe('\rcopying █\u001b[K')
})

test('progress writes nothing to a pipe, and nothing for quick work', async () => {
  expect(await outputOf({}, 30_000)).toEqual([])
  expect(await outputOf({ isTTY: true }, 10)).toEqual([])
})
