/** Patches the sources that vitest loads. Processes that a test starts still run the real build. */

import type { Plugin } from 'vitest/config'
import { MUTANTS } from './catalogue.ts'
import { patchesOf } from './mutant.ts'
import { applyPatch } from './patch.ts'

export function mutantPlugin(name: string): Plugin {
  const mutant = MUTANTS.find((one) => one.name === name)
  if (mutant === undefined) throw new Error(`there is no mutant ${name}`)
  return {
    name: 'mutant',
    // The quotes are TypeScript.
    enforce: 'pre',
    transform: (text, path) =>
      patchesOf(mutant)
        .filter(({ file }) => path.endsWith(`/src/${file}`))
        .reduce(applyPatch, text),
  }
}
