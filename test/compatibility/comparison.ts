/**
 * Gives two builds the same generated inputs, and lists what the new one has lost. The rule: what
 * the old build accepted is accepted, and what it answered is still there.
 */

import { inspect } from 'node:util'
import fc from 'fast-check'
import { TestBed } from '../support/processes/test-bed.ts'
import type { Need } from '../support/programs/programs.ts'
import { TEST_FACTOR } from '../support/test-factor.ts'

export interface Build {
  /** The checkout, with its `package.json`. */
  readonly folder: string
  /** Its `dist/server/index.js`. */
  readonly program: string
}

export interface Answer {
  /** Groups the findings, such as a command's name or a type of record. */
  readonly kind: string
  /** The input, in a form that lets a reader repeat it. */
  readonly question: string
  /** The new build may add fields to objects, and items to sets. All else must stay as it is. */
  readonly value: unknown
  /** The new build may accept what the old one refused. */
  readonly isRefusal?: boolean
  /** Whether later answers depend on the acceptance of this one. */
  readonly changesState?: boolean
}

export interface Surface<Input = unknown> {
  readonly name: string
  readonly needs?: readonly Need[]
  /** A generator with the number of inputs in CI, or a table. */
  readonly inputs: { readonly of: fc.Arbitrary<Input>; readonly count: number } | readonly Input[]
  /** Asks every build the same questions, in the same order. The bed is cleaned up afterwards. */
  ask(build: Build, input: Input, bed: TestBed): Promise<Answer[]>
}

export interface Loss {
  readonly surface: string
  readonly kind: string
  readonly question: string
  /** The place in the answer's value, such as `.stdout.0.key`. */
  readonly path: string
  readonly old: unknown
  readonly now: unknown
}

export interface Comparison {
  readonly losses: readonly Loss[]
  /** The number of questions that the old build has accepted, and their total. */
  readonly accepted: number
  readonly asked: number
}

export async function compare(surface: Surface, old: Build, now: Build): Promise<Comparison> {
  const { inputs } = surface
  const all = 'of' in inputs ? fc.sample(fc.noBias(inputs.of), inputs.count * TEST_FACTOR) : inputs
  const losses: Loss[] = []
  const asked: Answer[] = []
  for (const input of all) {
    const beds = [new TestBed(), new TestBed()] as const
    try {
      const [before, after] = await Promise.all([
        surface.ask(old, input, beds[0]),
        surface.ask(now, input, beds[1]),
      ])
      asked.push(...before)
      losses.push(...lossesOf(surface.name, before, after))
    } finally {
      await Promise.all(beds.map((bed) => bed.cleanUp()))
    }
  }
  return { losses, asked: asked.length, accepted: asked.filter((one) => !one.isRefusal).length }
}

export function lossesOf(surface: string, old: readonly Answer[], now: readonly Answer[]): Loss[] {
  const losses: Loss[] = []
  for (const [index, { kind, question, value, isRefusal, changesState }] of old.entries()) {
    const answer = now[index]
    if (isRefusal && answer !== undefined && !answer.isRefusal) {
      if (changesState) break
    } else {
      const found = differences(value, answer?.value, '')
      losses.push(...found.map((one) => ({ surface, kind, question, ...one })))
    }
  }
  return losses
}

type Difference = Pick<Loss, 'path' | 'old' | 'now'>

function differences(old: unknown, now: unknown, path: string): Difference[] {
  if (old instanceof Set && now instanceof Set) {
    const missing = [...old].filter((item) => !now.has(item))
    return missing.length === 0 ? [] : [{ path, old: missing, now: [...now] }]
  }
  if (!isObject(old) || !isObject(now) || lengthOf(old) !== lengthOf(now))
    return Object.is(old, now) ? [] : [{ path, old, now }]
  return Object.keys(old).flatMap((name) => differences(old[name], now[name], `${path}.${name}`))
}

function isObject(value: unknown): value is Record<string, unknown> {
  return typeof value === 'object' && value !== null
}

function lengthOf(value: object): number | undefined {
  return Array.isArray(value) ? value.length : undefined
}

/** Shows the shortest example of each kind of loss. */
export function reportOf(losses: readonly Loss[]): string[] {
  const show = (value: unknown): string =>
    inspect(value, { depth: 6, breakLength: Infinity, maxArrayLength: 12 }).slice(0, 1500)
  const groups = new Map<string, string[]>()
  for (const { kind, path, question, old, now } of losses) {
    const title = `${kind}: ${path.replaceAll(/\.\d+/g, '') || 'the answer'}`
    const texts = groups.get(title) ?? []
    texts.push(`${question.slice(0, 3000)}\n    old: ${show(old)}\n    new: ${show(now)}`)
    groups.set(title, texts)
  }
  return [...groups].map(([title, texts]) => {
    const [shortest] = texts.toSorted((a, b) => a.length - b.length)
    return `${title} (${texts.length} in all)\n  ${shortest}`
  })
}
