/** Presses Tab in real shells on a pseudo-terminal, and checks the arguments that result. */

import { execFileSync, spawn, spawnSync } from 'node:child_process'
import { once } from 'node:events'
import { existsSync, mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join, resolve } from 'node:path'
import { afterAll, beforeAll, expect, onTestFinished, test } from 'vitest'
import { keyFromText } from '../../../src/base/key.ts'
import { OFFLINE } from '../../../src/cli/connection/client-options.ts'
import { withClient } from '../../../src/client/endpoints.ts'
import { startServer, type Server } from '../../../src/embed.ts'
import { cleanEnvironment } from '../../support/processes/child-process.ts'
import { PATIENCE_MS } from '../../support/patience.ts'

const PROGRAM = resolve('dist/server/index.js')
const ODD = `a b'c"$(touch ran)\`touch ran\`;*!x\\y:z=é'`
const SHELLS = {
  bash: { start: 'bash --norc -i', load: 'source <(quorate completion bash)' },
  zsh: {
    start: 'zsh -f -i',
    load: 'autoload compinit; compinit -uD; source <(quorate completion zsh)',
  },
  fish: { start: 'fish -N -i', load: 'quorate completion fish | source' },
}
/** Typed lines, and the arguments that the program must then receive. */
const LINES: readonly [string, string[]][] = [
  ['get /o\t\t --sort-by=MO\t', ['get', `/odd/${ODD}`, '--sort-by=MODIFY']],
  [`get '/odd/a b\t`, ['get', `/odd/${ODD}`]],
  ['get "/odd/a b\t', ['get', `/odd/${ODD}`]],
  ['--data-dir=fo\t --nam\t', ['--data-dir=folder/', '--name']],
]

let server: Server
let folder: string

beforeAll(async () => {
  server = await startServer()
  const options = { ...OFFLINE, dialTimeoutMs: PATIENCE_MS, callTimeoutMs: PATIENCE_MS }
  await withClient({ ...options, endpoints: server.endpoints }, (client) =>
    client.kv.put({ key: keyFromText(`/odd/${ODD}`) }),
  )
  folder = mkdtempSync(join(tmpdir(), 'quorate-shells-'))
  mkdirSync(join(folder, 'folder'))
  writeFileSync(join(folder, 'form.txt'), '')
  const recorder = `#!/bin/sh
case $1 in __complete|completion) exec "${process.execPath}" "${PROGRAM}" "$@" ;; esac
printf '%s\\0' "$@" >> "$RECORD"; echo >> "$RECORD"; echo "recorded $(wc -l < "$RECORD")"
`
  writeFileSync(join(folder, 'quorate'), recorder, { mode: 0o755 })
})

afterAll(async () => {
  await server.stop()
  rmSync(folder, { recursive: true })
})

function has(program: string): boolean {
  return spawnSync(program, ['--version']).status === 0
}

for (const [name, { start, load }] of Object.entries(SHELLS)) {
  test(`${name} completes flags, folders and keys, and keeps a key as text`, async ({ skip }) => {
    skip(!has(name) || !has('script'), `needs ${name} and util-linux's script`)
    const record = join(folder, `${name}.record`)
    const env = cleanEnvironment({
      PATH: `${folder}:${process.env['PATH']}`,
      HOME: folder,
      TERM: 'dumb',
      LC_ALL: 'C.UTF-8',
      RECORD: record,
      ETCDCTL_ENDPOINTS: server.endpoints.join(),
      ETCDCTL_COMMAND_TIMEOUT: '10s',
    })
    const shell = spawn('script', ['-qc', start, '/dev/null'], { cwd: folder, env })
    onTestFinished(() => void shell.kill('SIGKILL'))
    let screen = ''
    shell.stdout.on('data', (text) => (screen += text))
    shell.stdin.write(`${load}\n`)
    for (const [at, [line]] of LINES.entries()) {
      shell.stdin.write(`quorate ${line}\n`)
      await expect.poll(() => screen).toContain(`recorded ${at + 1}`)
    }
    shell.stdin.write('exit\n')
    await once(shell, 'close')
    const received = readFileSync(record, 'utf8').split('\0\n').slice(0, -1)
    // zsh removes the slash after a folder when a space follows.
    const expected = LINES.map(([, args]) => args.join('\0').replace('folder/', 'folder'))
    expect(received.map((one) => one.replace('folder/', 'folder'))).toEqual(expected)
    expect(existsSync(join(folder, 'ran'))).toBe(false)
  })
}

test('man renders the manual without warnings', ({ skip }) => {
  skip(!has('groff'), 'needs groff')
  const input = execFileSync(process.execPath, [PROGRAM, 'manual'])
  const flags = ['-man', '-ww', '-Tascii', '-P-cbou']
  const { stdout, stderr } = spawnSync('groff', flags, { input, encoding: 'utf8' })
  expect(stderr).toBe('')
  for (const text of [
    'quorate lease keep-alive <id>',
    'quorate service run <program...>',
    '--keep-daily <count>',
    'ETCD_DATA_DIR',
    'ETCDCTL_ENDPOINTS',
  ]) {
    expect(stdout).toContain(text)
  }
  expect(stdout).not.toContain('__complete')
})
