/** Values, files and folders near the limits that the manual gives, in and out again. */

import { hash } from 'node:crypto'
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import type { Answer, Surface } from './comparison.ts'
import { isRefusal, Member } from './member.ts'

const MIB = 2 ** 20

function flat(count: number, valueBytes: number): object {
  const entryOf = (_: unknown, at: number) => [`K${at}`, String(at).padEnd(valueBytes, 'v')]
  return Object.fromEntries(Array.from({ length: count }, entryOf))
}

function nested(levels: number): unknown {
  return levels === 0 ? 'v' : { level: nested(levels - 1) }
}

const FOLDERS = {
  'a value of 1.5 MiB': () => flat(1, 1.5 * MIB - 1024),
  'a file of 64 MiB': () => flat(640, MIB / 10 - 64),
  '50,000 keys': () => flat(50_000, 20),
  '64 levels': () => nested(64),
}

export const LARGEST_SIZES: Surface<string> = {
  name: 'the largest sizes',
  inputs: Object.keys(FOLDERS),
  async ask(build, name, bed) {
    const member = await Member.start(build, bed)
    const contents = FOLDERS[name as keyof typeof FOLDERS]()
    writeFileSync(join(member.folder, 'a.json'), JSON.stringify(contents))
    const answers: Answer[] = []
    for (const command of [
      'apply /a/ a.json --yes',
      'apply /a/ a.json --yes --in-parts',
      'get /a/ --prefix',
      ...['yaml', 'json', 'env', 'properties'].map((format) => `export /a/ --format=${format}`),
    ]) {
      const outcome = await member.run(command.split(' '))
      const isForPeople = command.startsWith('apply')
      answers.push({
        kind: name,
        question: `quorate ${command}`,
        value: { exit: outcome.exit, stdout: isForPeople || hash('sha256', outcome.stdout) },
        isRefusal: isRefusal(outcome),
        // With --in-parts, it only reaches the state that 0.12.0 has without that flag.
        changesState: isForPeople && !command.endsWith('--in-parts'),
      })
    }
    return answers
  },
}
