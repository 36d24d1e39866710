/** A client of all members that writes ten new keys a second, and measures the pauses. */

import { join } from 'node:path'
import { ROOT } from '../../docs/pages.ts'
import { PATIENCE_MS } from '../../support/patience.ts'
import { until } from '../../support/until.ts'
import type { Site } from './site.ts'

/** It needs a process on the site's network. Prints the time of each acknowledged write. */
const PROGRAM = `
const [client, options, prefix] = process.argv.slice(1)
process.stdin.once('data', () => process.exit())
const db = await (await import(client)).connect(JSON.parse(options))
for (let count = 0; ; await new Promise((resolve) => setTimeout(resolve, 100))) {
  if (await db.put(prefix + count, 'x').catch(console.error)) console.log(count++, performance.now())
}`

export interface WriterLogin {
  readonly endpoints: string
  readonly user: { readonly name: string; readonly password: string }
  readonly tls: { readonly ca: string }
}

export interface SteadyWrites {
  readonly keys: readonly string[]
  readonly longestPauseMs: number
}

export async function writeDuring(
  site: Site,
  login: WriterLogin,
  prefix: string,
  chore: () => Promise<void>,
): Promise<SteadyWrites> {
  const options = JSON.stringify({ ...login, timeoutMs: PATIENCE_MS })
  const args = [
    '--input-type=module',
    '-e',
    PROGRAM,
    join(ROOT, 'dist/client.mjs'),
    options,
    prefix,
  ]
  const writer = site.spawn([process.execPath, ...args], { stdin: '', holdsStdin: true })
  const times = (): number[] => (String(writer.stdout).match(/\S+$/gm) ?? []).map(Number)
  try {
    await writer.waitForOutput(/^0 /m)
    await chore()
    const count = times().length
    await until('a write after the chore', () => times().length > count + 1)
  } finally {
    writer.write('\n')
    await writer.waitForExit()
  }
  const pauses = times().map((ms, at, all) => ms - (all[at - 1] ?? ms))
  return { keys: pauses.map((_, at) => prefix + at), longestPauseMs: Math.max(...pauses) }
}
