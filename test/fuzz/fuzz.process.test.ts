/** The short, fixed part of fuzzing: a few thousand inputs per decoder, and all past failures. */

import { describe, expect, test } from 'vitest'
import { AssertionError } from '../../src/base/assert.ts'
import { type Decoder, unlessRefused } from './decoder.ts'
import { allDecoders } from './decoders.ts'
import { fuzz } from './fuzzer.ts'
import { Mutator } from './mutator.ts'
import { SeededRandom } from '../support/seeded-random.ts'
import { regressionsOf } from './regressions.ts'
import { trial } from './trial.ts'
import { TEST_FACTOR } from '../support/test-factor.ts'

/** Runs about one in 4,000 inputs of a full run. */
const SHARE = 4000 / TEST_FACTOR
const INPUTS_MIN = 50

describe.each(allDecoders().map((decoder) => [decoder.name, decoder] as const))(
  '%s',
  (name, decoder) => {
    test('accepts or cleanly rejects every input', async () => {
      const inputs = Math.max(decoder.inputs / SHARE, INPUTS_MIN)
      const { found } = await fuzz(decoder, { seed: 7, inputs, guided: false })
      expect(found).toEqual([])
    })

    const regressions = regressionsOf(name)
    if (regressions.length === 0) return
    test('handles the inputs that once failed', async () => {
      for (const bytes of regressions) expect(await trial(decoder, bytes)).toBeUndefined()
    })
  },
)

describe('the fuzzer', () => {
  const base = { name: 'test', seeds: [Buffer.from('aaaaaaaa')], inputs: 1 }
  const options = { seed: 1, inputs: 5000, guided: false }

  test('finds an error of the wrong class and shrinks its input', async () => {
    const decoder: Decoder = {
      ...base,
      run: (bytes) => {
        const read = (): number => {
          if (bytes.includes(0xff)) throw new RangeError('of a wrong kind')
          if (bytes.includes(0x80)) throw new AssertionError('of the documented kind')
          return 1
        }
        return unlessRefused(AssertionError, read) !== undefined
      },
    }
    const { found } = await fuzz(decoder, options)
    expect(found.map(({ text, input }) => [text, input.toString('hex')])).toEqual([
      ['RangeError: of a wrong kind', 'ff'],
    ])
  })

  test('finds an allocation that is too large for its input', async () => {
    // The memory stays referenced, and is more than GC could free elsewhere in the meantime.
    const held: Buffer[] = []
    const decoder: Decoder = {
      ...base,
      run: (bytes) => {
        const isHungry = bytes[0] === 0xff && held.length < 60
        if (isHungry) held.push(Buffer.allocUnsafeSlow(32 * 1024 * 1024))
        return isHungry
      },
    }
    const { found } = await fuzz(decoder, options)
    expect(found[0]?.text).toMatch(/bytes of memory/)
  })

  test('finds an input that takes too long', async () => {
    const decoder: Decoder = {
      ...base,
      // Reading the clock allocates.
      freeBytes: Infinity,
      run: (bytes) => {
        const startMs = performance.now()
        while (bytes[0] === 0xff && performance.now() - startMs < 60);
        return true
      },
    }
    const { found } = await fuzz(decoder, { ...options, inputs: 1000 })
    expect(found[0]?.text).toMatch(/took \d+ ms/)
  })

  test('generates the same inputs from the same seed', () => {
    const seeds = [Buffer.from('0a0161', 'hex'), Buffer.from('1005', 'hex')]
    const inputs = (seed: number): string[] => {
      const mutator = new Mutator(new SeededRandom(seed), { form: 'protobuf' })
      return Array.from({ length: 500 }, () => mutator.next(seeds).toString('hex'))
    }
    expect(inputs(3)).toEqual(inputs(3))
    expect(inputs(3)).not.toEqual(inputs(4))
  })
})
