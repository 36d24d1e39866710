import { Command } from 'commander'
import fc from 'fast-check'
import { expect, test } from 'vitest'
import { nearestWord } from '../../src/base/nearest-word.ts'

test('suggests the same word as commander, which suggests the flags of the commands', () => {
  const word = fc.stringMatching(/^[abc]{2,8}$/)
  fc.assert(
    fc.property(word, fc.uniqueArray(word, { minLength: 1 }), (typed, words) => {
      fc.pre(!words.includes(typed))
      let said = ''
      const program = new Command().exitOverride().helpCommand(false)
      program.configureOutput({ writeErr: (text) => (said += text) })
      for (const one of words) program.command(one)
      expect(() => program.parse([typed], { from: 'user' })).toThrow('unknown command')
      expect(nearestWord(typed, words)).toBe(/Did you mean (?:one of )?(\w+)/.exec(said)?.[1])
    }),
  )
})
