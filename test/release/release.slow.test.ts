/** Builds one release, and uses its files as their users do. */

import { execFileSync, spawnSync } from 'node:child_process'
import * as fs from 'node:fs'
import { dirname, join } from 'node:path'
import { afterAll, beforeAll, describe, expect, onTestFinished, test } from 'vitest'
import { ROOT } from '../deploy/files.ts'
import { Child } from '../support/processes/child-process.ts'
import { freePort } from '../support/processes/free-port.ts'
import { findProgram, isMissing, suiteName } from '../support/programs/programs.ts'
import { findPython, pythonWith } from '../support/programs/python.ts'
import { READY } from '../support/processes/test-bed.ts'
import { PACKED_NODE } from './packed-node.ts'

interface Sbom {
  readonly components: readonly { name: string; version?: string; licenses: readonly object[] }[]
}

const { version } = JSON.parse(fs.readFileSync(join(ROOT, 'package.json'), 'utf8'))
const ARCH = process.arch === 'x64' ? 'amd64' : process.arch
const NAME = `quorate-${version}-linux-${ARCH}`
const DEB = `quorate_${version.replaceAll('-', '~')}_${ARCH}.deb`
const PIP_TIMEOUT_MS = 300_000
const AS_NOBODY = ['setpriv', '--reuid=65534', '--regid=65534', '--clear-groups']

const { unfit } = PACKED_NODE
const DPKG = findProgram('dpkg-deb')
const isSkipped = unfit !== undefined || isMissing(DPKG)

// The run's scratch folder is closed to other users, and its file system may not run programs.
const folder = fs.mkdtempSync('/tmp/quorate-release-test-')
const out = join(folder, 'out')
const read = (...path: string[]): string => fs.readFileSync(join(...path), 'utf8')
const run = (program: string, args: readonly string[], cwd = folder): string =>
  execFileSync(program, args, { cwd, encoding: 'utf8', stdio: 'pipe' })

afterAll(() => {
  run('chmod', ['-R', 'u+w', folder])
  fs.rmSync(folder, { recursive: true })
})

function release(...args: string[]): ReturnType<typeof spawnSync> {
  const options = { encoding: 'utf8', env: { ...process.env, TMPDIR: folder } } as const
  return spawnSync(PACKED_NODE.path, [join(ROOT, 'scripts/release.mjs'), ...args], options)
}

/** Runs a program without privileges, and with only these variables. PATH is empty by default. */
function asUser(command: readonly string[], variables: readonly string[] = []): Child {
  const user = process.getuid?.() === 0 ? AS_NOBODY : []
  const [program, ...args] = [...user, 'env', '-i', 'PATH=', ...variables, ...command]
  const child = new Child(program!, args, { cwd: '/' })
  onTestFinished(async () => void (await child.kill9()))
  return child
}

/** Starts a server, and returns it with a function that runs client commands against it. */
async function serve(command: readonly string[], variables: readonly string[]) {
  const url = `http://127.0.0.1:${await freePort()}`
  const server = asUser(command, [
    ...variables,
    `ETCD_LISTEN_CLIENT_URLS=${url}`,
    `ETCD_ADVERTISE_CLIENT_URLS=${url}`,
    `ETCD_LISTEN_PEER_URLS=http://127.0.0.1:${await freePort()}`,
  ])
  await server.waitForOutput(READY)
  const call = async (...args: string[]): Promise<string> => {
    const client = asUser([...command, `--endpoints=${url}`, ...args], variables)
    await client.waitForExit()
    return client.output
  }
  return { server, url, call }
}

function writableFolder(path: string): string {
  fs.mkdirSync(path, { recursive: true })
  fs.chmodSync(path, 0o777)
  return path
}

describe.skipIf(isSkipped)(suiteName(`a release${unfit ?? ''}`, DPKG), () => {
  const installed = join(folder, 'with blanks', NAME)

  let progress = ''

  beforeAll(() => {
    fs.chmodSync(folder, 0o755)
    const { status, stderr } = release('--quick', '--out', out)
    expect(status, String(stderr)).toBe(0)
    progress = String(stderr)
    fs.mkdirSync(dirname(installed))
    run('tar', ['-xzf', join(out, `${NAME}.tar.gz`)], dirname(installed))
    run('chmod', ['-R', 'a-w', installed])
  })

  test('every file has a correct checksum', () => {
    const checked = run('sha256sum', ['--check', 'SHA256SUMS'], out).trim().split('\n')
    const files = [
      ...['tar.gz', 'sbom.cdx.json', 'licenses.txt'].map((ending) => `${NAME}.${ending}`),
      DEB,
      ...['quorate', 'quorate-client', 'quorate-chart'].map((name) => `${name}-${version}.tgz`),
    ]
    expect(checked.toSorted()).toEqual(files.map((file) => `${file}: OK`).toSorted())
  })

  test('warns of a Node that no longer gets security fixes, and of no other', () => {
    const warningOn = (number: string, day: string): string => {
      const code = `import { endOfLifeWarning } from './scripts/release/node-runtime.mjs'
        process.stdout.write(endOfLifeWarning('${number}', new Date('${day}')) ?? '')`
      return run(process.execPath, ['--input-type=module', '--eval', code], ROOT)
    }
    expect(warningOn('20.20.2', '2026-04-30')).toBe('')
    expect(warningOn('20.20.2', '2026-05-01')).toMatch(/no security fixes since 2026-04-30/)
    const [warning = ''] = /warning: .*/.exec(progress) ?? []
    expect(warning).toBe(warningOn(PACKED_NODE.version, new Date().toISOString()))
  })

  test('lists Node, the bundled packages and the installed ones, each with its license', () => {
    const { components } = JSON.parse(read(installed, 'sbom.cdx.json')) as Sbom
    const listed = components.map((one) => `${one.name} ${one.version ?? ''}`.trim())
    const bundled = read(ROOT, 'dist/licenses.txt').match(/^[@a-z]\S* \d+\.\d+\.\d+$/gm) ?? []
    const modules = join(installed, 'lib/node_modules')
    const copied = fs
      .readdirSync(modules, { recursive: true, encoding: 'utf8' })
      .filter((path) => /^(@[^/]+\/)?[^/]+\/package\.json$/.test(path))
      .map((path) => JSON.parse(read(modules, path)))
      .map((one) => `${one.name} ${one.version}`)
    // Rust leaves the paths of source files in a binary, for its panic messages.
    const crc32 = `@node-rs/crc32-linux-${process.arch}-gnu/crc32.linux-${process.arch}-gnu.node`
    const paths = read(modules, crc32).matchAll(/(?:crates\.io-\w+|deps)\/([\w-]+)-(\d[\d.]+)\//g)
    const crates = [...paths].map(([, name, number]) => `${name} ${number}`)
    expect(crates).not.toEqual([])
    const linked = ['leveldb 1.20', 'mimalloc', ...crates]
    const wanted = [`node ${PACKED_NODE.version}`, ...linked, ...bundled, ...copied]
    expect(listed).toEqual(expect.arrayContaining(wanted))
    const licenses = read(installed, 'licenses.txt')
    expect(listed.filter((title) => !licenses.includes(`${title}\n\n`))).toEqual([])
    expect(licenses).toContain('Copyright Node.js contributors')
  })

  const python = findPython()
  test.skipIf(isMissing(python))(
    suiteName('writes an SBOM that follows the CycloneDX schema', python),
    { timeout: PIP_TIMEOUT_MS },
    () => {
      const own = pythonWith(folder, ['cyclonedx-python-lib[json-validation]'], PIP_TIMEOUT_MS)
      const code = `import sys
from cyclonedx.schema import SchemaVersion
from cyclonedx.validation.json import JsonStrictValidator
print(JsonStrictValidator(SchemaVersion.V1_6).validate_str(sys.argv[1]))`
      const sbom = read(installed, 'sbom.cdx.json')
      expect(run(own, ['-c', code, sbom])).toBe('None\n')
      expect(run(own, ['-c', code, sbom.replace('"MIT"', '"made-up"')])).toContain('made-up')
    },
  )

  test('unpacks to one folder with the compile cache, the manual page and the completions', () => {
    expect(fs.readdirSync(dirname(installed))).toEqual([NAME])
    expect(fs.readdirSync(join(installed, 'lib/dist/server/.cache'))).not.toEqual([])
    expect(read(installed, 'share/man/man1/quorate.1')).toMatch(/^\.TH /m)
    expect(read(installed, 'share/zsh/site-functions/_quorate')).toMatch(/^#compdef quorate/)
  })

  test('serves from a read-only folder through links, with no PATH, and stops on SIGTERM', async () => {
    fs.symlinkSync(`with blanks/${NAME}/bin`, join(folder, 'bin'))
    fs.symlinkSync('bin/quorate', join(folder, 'etcd'))
    const data = writableFolder(join(folder, 'data'))
    const { server, url, call } = await serve([join(folder, 'etcd')], [`ETCD_DATA_DIR=${data}`])
    expect(fs.readlinkSync(`/proc/${server.pid}/exe`)).toBe(join(installed, 'lib/node'))
    expect(await call('put', 'a key', ' "$1" * ')).toBe('OK\n')
    expect(await call('get', 'a key')).toBe('a key\n "$1" * \n')
    // These need the console's files and a worker thread.
    expect((await fetch(`${url}/ui/main.js`)).status).toBe(200)
    expect(await call('user', 'add', 'ann:secret')).toBe('User ann created\n')
    expect(await server.stop()).toMatchObject({ code: 0, signal: null })
  })

  test('the native checksum is included; without it the server would silently be slower', () => {
    const lib = join(installed, 'lib')
    const code = `require('@node-rs/crc32').crc32c('123456789').toString(16)`
    expect(run(join(lib, 'node'), ['-p', code], lib)).toBe('e3069283\n')
  })

  test('reads a YAML settings file, whose parser is outside the bundle', async () => {
    const file = join(folder, 'settings.yaml')
    fs.writeFileSync(file, 'heartbeat-interval: soon\n')
    const server = asUser([join(installed, 'bin/quorate'), '--config-file', file])
    expect((await server.waitForExit()).code).toBe(2)
    expect(server.output).toContain('soon')
  })

  describe('is refused', () => {
    const expectRefusal = (args: string[], message: RegExp): void => {
      const result = release('--out', join(folder, 'refused'), ...args)
      expect(result).toMatchObject({ status: 1, stderr: expect.stringMatching(message) })
    }

    test('for a Node that loads a shared libnode', () => {
      const [libm = ''] = /\S+\/libm[.-]\S+/.exec(read('/proc/self/maps')) ?? []
      const library = join(folder, 'libnode.so.115')
      fs.copyFileSync(libm, library)
      const node = join(folder, 'shared-node')
      const script = `#!/bin/sh\nLD_PRELOAD=${library} exec "${PACKED_NODE.path}" "$@"\n`
      fs.writeFileSync(node, script, { mode: 0o755 })
      expectRefusal(['--node', node], /needs libnode\.so\.115, .* --node/)
    })

    test('for a program that is not Node', () => expectRefusal(['--node', 'true'], /is not Node/))

    test("without Node's license", () => {
      expectRefusal(['--node-license', join(folder, 'absent')], /cannot find the license/)
    })

    test('for an output folder that has other files', () => {
      expectRefusal(['--out', folder], /is not empty/)
    })
  })
})
