import { describe, expect, it } from 'vitest'
import { failedEnds, type ObservedProcess } from './lifetime.ts'

const CRASH = 'working\nError: broken\n    at main (program.js:1:1)\n\nNode.js v20\n'

function ending(code: number, rest: Partial<ObservedProcess> = {}): ObservedProcess {
  const terminate = () => Promise.resolve({ code, signal: null, tookMs: 0 })
  return { name: 'it', output: 'working\n', endedByItself: false, terminate, ...rest }
}

describe('the law of lifetime', () => {
  it('accepts a process that ends with an expected code when it is told to', async () => {
    expect(await failedEnds([ending(0), ending(1, { exits: [0, 1] })], 20)).toEqual([])
  })

  it.each([
    ['it ended unasked: working', ending(0, { endedByItself: true })],
    ['it ended with 1 after SIGTERM: working', ending(1)],
    ['it ended with 1 after SIGTERM: Error: broken', ending(1, { exits: [1], output: CRASH })],
    [
      'it did not end within 20 ms of SIGTERM',
      ending(0, { terminate: () => new Promise(() => undefined) }),
    ],
  ])('reports "%s"', async (sentence, process) => {
    expect(await failedEnds([process], 20)).toEqual([sentence])
  })
})
