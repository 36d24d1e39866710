/**
 * `npm run fuzz`: fuzzes some or all decoders, replays one input, or sends odd requests to a
 * member.
 */

import { parseArgs } from 'node:util'
import type { Decoder } from './decoder.ts'
import { allDecoders } from './decoders.ts'
import type { Found } from './fuzzer.ts'
import { keepRegression } from './regressions.ts'
import { checkRequests } from './requests/property.ts'
import { trial } from './trial.ts'
import { fuzzInWorker } from './watchdog.ts'

const HELP = `npm run fuzz -- [options]
  --decoder NAME   fuzz only this decoder, or all with this prefix (peer/)
  --seed N         the seed of the inputs (default 1)
  --inputs N       inputs per decoder (default: the decoder's own number, mostly 1000000)
  --workers N      decoders at a time (default 1)
  --guided         keep inputs that reach new code; several times slower
  --input HEX      try this input once; needs --decoder
  --list           list the decoders
  --requests N     only send N requests to a whole member (default: 1000000, after all decoders)`

const BATCH_SIZE = 500
const REQUESTS = 1_000_000

const { values } = parseArgs({
  options: {
    decoder: { type: 'string', default: '' },
    seed: { type: 'string', default: '1' },
    inputs: { type: 'string' },
    workers: { type: 'string', default: '1' },
    guided: { type: 'boolean', default: false },
    input: { type: 'string' },
    requests: { type: 'string' },
    list: { type: 'boolean', default: false },
    help: { type: 'boolean', default: false },
  },
})

const exact = allDecoders().filter(({ name }) => name === values.decoder)
const chosen = exact.length > 0 ? exact : startingWith(values.decoder)
if (values.help) console.log(HELP)
else if (values.list) for (const { name, inputs } of allDecoders()) console.log(name, inputs)
else if (values.requests !== undefined) await fuzzRequests(Number(values.requests))
else if (chosen.length === 0) fail(`there is no decoder ${values.decoder}; see --list`)
else if (values.input !== undefined) await tryOne(chosen[0]!, Buffer.from(values.input, 'hex'))
else {
  await fuzzAll(chosen)
  if (values.decoder === '') await fuzzRequests(Number(values.inputs ?? REQUESTS))
}

async function fuzzRequests(count: number): Promise<void> {
  if (!(count >= 1)) return fail('the number of requests must be 1 or more')
  const batches = Math.ceil(count / BATCH_SIZE)
  const startMs = performance.now()
  try {
    const census = await checkRequests({
      seed: Number(values.seed),
      batches,
      batchSize: BATCH_SIZE,
    })
    const succeeded = [...census.values()].reduce((sum, calls) => sum + calls, 0)
    const rate = Math.round((batches * BATCH_SIZE * 1000) / (performance.now() - startMs))
    console.log(
      `requests: ${batches * BATCH_SIZE} calls, ${succeeded} succeeded, ${rate} a second, found 0`,
    )
  } catch (error) {
    fail(`requests: ${(error as Error).message}`)
  }
}

function startingWith(prefix: string): Decoder[] {
  return allDecoders().filter(({ name }) => name.startsWith(prefix))
}

async function tryOne(decoder: Decoder, bytes: Buffer): Promise<void> {
  const finding = await trial(decoder, bytes)
  if (finding === undefined) console.log(`${decoder.name}: the input passes`)
  else fail(`${decoder.name}: ${finding.stack ?? finding.message}`)
}

async function fuzzAll(decoders: readonly Decoder[]): Promise<void> {
  const waiting = [...decoders]
  const found: Found[] = []
  let inputs = 0
  const startMs = performance.now()
  const work = async (): Promise<void> => {
    for (let decoder = waiting.shift(); decoder !== undefined; decoder = waiting.shift()) {
      const result = await fuzzInWorker({
        decoder: decoder.name,
        seed: Number(values.seed),
        inputs: values.inputs === undefined ? undefined : Number(values.inputs),
        guided: values.guided,
      })
      inputs += result.inputs
      found.push(...result.found)
      const rate = Math.round(result.inputs / result.seconds)
      const { name } = decoder
      console.log(
        `${name}: ${result.inputs} inputs, ${rate} a second, corpus ${result.corpus}, found ${result.found.length}`,
      )
      for (const one of result.found) printFinding(one)
    }
  }
  await Promise.all(Array.from({ length: Number(values.workers) }, work))
  const seconds = Math.round((performance.now() - startMs) / 1000)
  console.log(
    `${decoders.length} decoders, ${inputs} inputs in ${seconds} s, seed ${values.seed}: found ${found.length}`,
  )
  if (found.length > 0) process.exitCode = 1
}

function printFinding({ decoder, text, stack, input }: Found): void {
  const hex = input.toString('hex')
  console.log(`  ${text}\n${stack.split('\n').slice(1, 6).join('\n')}`)
  console.log(`  rerun: npm run fuzz -- --decoder ${decoder} --input ${hex === '' ? '""' : hex}`)
  keepRegression(decoder, text, input)
}

function fail(message: string): void {
  console.error(message)
  process.exitCode = 1
}
