/**
 * The exit codes of commands in a pipe, and the output that the manual promises, over generated
 * keys, services and clients.
 */

import { once } from 'node:events'
import { writeFileSync } from 'node:fs'
import { request } from 'node:http'
import { join } from 'node:path'
import fc from 'fast-check'
import type { Answer, Surface } from './comparison.ts'
import { isRefusal, linesOf, Member } from './member.ts'
import { asOneResponse } from './watch-output.ts'

/** Texts that an argument can hold. */
const TEXTS = [
  'a',
  'b',
  'a b',
  'Ä日本',
  '"q"',
  "it's",
  'x\\y',
  'tab\t',
  'two\nlines',
  '\x1b[1m',
  '\x7f\x85',
  '\u200b\u202e',
]
/** The same with one character for each byte, and bytes that are no text. */
const BYTES = [...TEXTS.map((one) => Buffer.from(one).toString('latin1')), '\0', '\xff\x9b', 'cr\r']

const LEASE = 26
const TIMES = /\d{4}-\d\d-\d\d[ T][\d:.]+Z?|(?<=remaining\(|"ttl":|"TTL" : )\d+/g

/**
 * `KEY`, `FOLDER`, `SERVICE`, `NAME`, `TEXT` and `FORMAT` stand for generated arguments. `a|b` is a
 * choice, in which either side may be empty.
 */
const READS = [
  'get KEY FORMAT',
  'get FOLDER --prefix |--keys-only|--print-value-only|--hex|--limit=2|--rev=5|--order=DESCEND FORMAT',
  'ls FOLDER',
  'ls FOLDER |--hex|--rev=6 FORMAT',
  'history FOLDER --prefix |--full|--limit=3 FORMAT',
  'du FOLDER FORMAT',
  'watchers KEY FORMAT',
  'service list',
  'service list SERVICE FORMAT',
  'clients',
  'clients FORMAT',
  'lease list FORMAT',
  `lease timetolive ${LEASE.toString(16)} --keys FORMAT`,
  'user|role list FORMAT',
  'user|role get NAME FORMAT',
  'alarm|member list FORMAT',
  'revert FOLDER --prefix --rev=6 --dry-run',
  'auth status FORMAT',
  'endpoint hashkv |-wjson',
]
const WRITES = [
  'put KEY TEXT |--prev-kv FORMAT',
  'del KEY |--prefix --prev-kv FORMAT',
  'role grant-permission NAME read|readwrite KEY |--prefix',
  'quota set FOLDER --keys=50 FORMAT',
  'schema set /schemas/TEXT schema.json',
  'role add|delete NAME FORMAT',
  'user delete NAME FORMAT',
]
/** These show what the writes have made. */
const LISTS = ['quota list FORMAT', 'schema list', 'schema check', 'role get NAME FORMAT']
const REMOVALS = [
  'quota delete FOLDER FORMAT',
  `lease revoke ${LEASE.toString(16)} FORMAT`,
  'compaction 5 FORMAT',
]
/** It never ends, so it is stopped once it has shown `LAST_KEY`. */
const WATCH = 'watch / --prefix --rev=2 |--prev-kv |--hex|-wjson|-wfields'
const LAST_KEY = '/the-end'
/** The last key's value, as text, in base64 and in hexadecimal. */
const END = /(?:zzz|enp6|\\x7a\\x7a\\x7a).*\n/

const text = fc.constantFrom(...TEXTS)
const folder = fc.constantFrom('/', '/app/', '/app/', '/app/a/')
const storedKey = fc
  .tuple(folder, fc.constantFrom(...BYTES), fc.constantFrom('', '', '/a'))
  .map((parts) => parts.join(''))
const WORDS: Readonly<Record<string, fc.Arbitrary<string>>> = {
  TEXT: text,
  '/schemas/TEXT': text.map((one) => `/schemas/${one}`),
  NAME: fc.constantFrom('a', 'a b', 'Ä日本', '\x1b[1m'),
  KEY: fc.tuple(folder, text).map((parts) => parts.join('')),
  FOLDER: folder,
  SERVICE: fc.constantFrom('web', 'web', 'db', 'none'),
  FORMAT: fc.constantFrom('', '', '', '-wjson', '-wjson', '-wtable', '-wfields'),
}

/** Other programs write instances too, with fields of their own. */
const instance = fc.record({
  service: fc.constantFrom('web', 'web', 'db', 'Web:v1'),
  id: fc.constantFrom(...BYTES),
  entry: fc.record(
    {
      host: fc.constantFrom('10.0.0.1', '10.0.0.2', 'fd00::1', 'one.example'),
      port: fc.constantFrom(80, 8080),
      weight: fc.constantFrom(0, 5, 70_000),
      text: fc.string(),
      ...Object.fromEntries(
        ['labels', 'tags', 'meta', 'version', 'status'].map((field) => [
          field,
          fc.constantFrom<unknown>('blue', ['blue', 'eu'], { version: '2' }, 2),
        ]),
      ),
    },
    { requiredKeys: ['host'] },
  ),
})

function argumentsOf(template: string): fc.Arbitrary<string[]> {
  const words = template
    .split(' ')
    .map((word) => WORDS[word] ?? fc.constantFrom(...word.split('|')))
  return fc.tuple(...words).map((all) => all.filter((word) => word !== ''))
}

const input = fc.record({
  keys: fc.array(fc.tuple(storedKey, fc.constantFrom('', '{"a":1}', ...BYTES), fc.nat(5)), {
    minLength: 12,
    maxLength: 30,
  }),
  instances: fc.array(instance, { minLength: 3, maxLength: 8 }),
  /** The last byte of each watcher's address. */
  clients: fc.array(fc.integer({ min: 1, max: 4 }), { minLength: 1, maxLength: 5 }),
  commands: fc.tuple(...[WATCH, ...READS, ...WRITES, ...LISTS, ...REMOVALS].map(argumentsOf)),
})
type Input = typeof input extends fc.Arbitrary<infer T> ? T : never

export const COMMANDS: Surface<Input> = {
  name: 'commands',
  inputs: { of: input, count: 4 },
  async ask(build, { commands, ...state }, bed) {
    const member = await Member.start(build, bed)
    await fill(member, state)
    const answers: Answer[] = []
    for (const [index, args] of commands.entries()) {
      const outcome = await (index === 0 ? member.runUntil(args, END) : member.run(args))
      const lines = linesOf(masked(args[0]!, outcome.stdout))
      answers.push({
        kind: args
          .slice(0, /^(service|lease|user|role|quota|schema)$/.test(args[0]!) ? 2 : 1)
          .join(' '),
        question: `quorate ${args.map((one) => JSON.stringify(one)).join(' ')}`,
        value: {
          exit: outcome.exit,
          ...(isPromised(args) && { stdout: index === 0 ? asOneResponse(lines) : lines }),
        },
        isRefusal: isRefusal(outcome),
        changesState: index > READS.length,
      })
    }
    return answers
  },
}

/** The other commands print text for people, which may change, unless they are asked for JSON. */
function isPromised(args: readonly string[]): boolean {
  const ofEtcdctl = /^(put|get|del|watch|lease|user|role|alarm|member|auth|endpoint|compaction)$/
  return ofEtcdctl.test(args[0]!) || ['ls', 'service'].includes(args[0]!) || args.includes('-wjson')
}

async function fill(member: Member, { keys, instances, clients }: Omit<Input, 'commands'>) {
  writeFileSync(join(member.folder, 'schema.json'), '{"type":"string"}')
  await member.call('lease/grant', { ID: LEASE, TTL: 36_000 })
  for (const [key, value, odds] of keys) await member.put(key, value, odds === 0 ? LEASE : 0)
  for (const { service, id, entry } of instances)
    await member.put(`/skydns/local/skydns/${service}/${id}`, JSON.stringify(entry))
  await member.put(LAST_KEY, 'zzz')
  for (const name of ['a', 'Ä日本', '\x1b[1m']) {
    await member.call('auth/role/add', { name })
    await member.call('auth/user/add', { name, password: 'secret' })
    await member.call('auth/user/grant', { user: name, role: name })
  }
  for (const last of clients) {
    const options = { method: 'POST', localAddress: `127.0.0.${last}`, agent: false }
    const watch = request(`${member.server.clientUrl}/v3/watch`, options).on(
      'error',
      () => undefined,
    )
    watch.end(JSON.stringify({ create_request: { key: btoa('/'), range_end: btoa('0') } }))
    const [response] = await once(watch, 'response')
    response.on('error', () => undefined).resume()
  }
}

/**
 * Hides what differs from run to run. Clients come from random ports, and their figures are
 * measured.
 */
function masked(command: string, stdout: string): string {
  if (command !== 'clients' && command !== 'watchers' && command !== 'member')
    return stdout.replaceAll(TIMES, '0')
  const figures = stdout.replaceAll(/\d+(?:[.,]\d+)*(?: [kMG]?B)?/g, '0')
  // The widths of a table's columns follow those figures.
  return figures.replaceAll(/(?:\xe2\x94\x80)+| +/g, ' ')
}
