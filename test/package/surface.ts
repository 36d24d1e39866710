/**
 * The public surface of a release, and probes that find which part of it an installed package
 * serves. The same probes record a release and check today's build.
 */

import { existsSync, readFileSync } from 'node:fs'
import { createRequire } from 'node:module'
import { join } from 'node:path'
import { Child } from '../support/processes/child-process.ts'
import { freePort } from '../support/processes/free-port.ts'
import { GrpcClient } from '../support/clients/grpc-client.ts'
import { READY } from '../support/processes/test-bed.ts'
import type { Installation } from './installation.ts'

export interface Surface {
  /** Specifiers for `require.resolve` or `import`. */
  readonly paths: readonly string[]
  /** As "quorate startServer". */
  readonly exports: readonly string[]
  readonly types: readonly string[]
  readonly scripts: readonly string[]
  readonly flags: readonly string[]
  readonly variables: readonly string[]
  /** Each command's flags and variables. */
  readonly commands: Readonly<Record<string, readonly string[]>>
  readonly rpcs: readonly string[]
  /** As "GET /health". */
  readonly routes: readonly string[]
  readonly metrics: readonly string[]
}

const UNIMPLEMENTED = 12
/** A truncated message: a method that exists rejects it without running. */
const MALFORMED = Buffer.of(0x0a, 0xff)
const UNKNOWN_VARIABLE = 'ETCD_NO_SUCH_SETTING'

/**
 * Tries each path, flag, variable, command, RPC and route of `wanted` and returns those that work.
 * The other kinds can be listed, and are returned in full.
 */
export async function surfaceOf(installed: Installation, wanted: Surface): Promise<Surface> {
  const paths = wanted.paths.filter((path) => resolves(installed, path))
  return {
    paths,
    exports: ['quorate', 'quorate/client', 'quorate/vitest']
      .filter((path) => paths.includes(path))
      .flatMap((path) => exportsOf(installed, path)),
    types: typesOf(installed),
    scripts: Object.keys(installed.manifest.scripts).filter((name) => !isHook(name)),
    flags: acceptedFlags(installed, wanted.flags),
    commands: optionsOf(installed, Object.keys(wanted.commands)),
    ...(await servedBy(installed, wanted)),
  }
}

/** The flags and variables that a help text defines or mentions. */
export function optionsIn(help: string): string[] {
  return [...new Set(help.match(/(?<=^ {2}|^ {2}-\w, )--?[a-z][\w-]*|\bETCD(CTL)?_\w+/gm))]
}

function optionsOf(installed: Installation, commands: readonly string[]): Surface['commands'] {
  let shared: string | undefined
  const entries = commands.map((command): [string, string[]] => {
    const help = installed.node(installed.program, ...command.split(' '), '--help')
    if (!help.includes('quorate options')) return [command, optionsIn(help)]
    shared ??= installed.node(installed.program, 'options')
    return [command, optionsIn(help + shared)]
  })
  return Object.fromEntries(entries)
}

/** npm runs these by itself, so they are not for users. */
function isHook(script: string): boolean {
  return script === 'prepack' || script === 'prepare'
}

function resolves({ project }: Installation, path: string): boolean {
  try {
    return existsSync(createRequire(join(project, 'index.js')).resolve(path))
  } catch {
    return false
  }
}

function exportsOf(installed: Installation, path: string): string[] {
  const code = `console.log(Object.keys(await import('${path}')).join(' '))`
  const names = installed.node('--input-type=module', '-e', code).trim().split(' ')
  // Node adds these to a CommonJS module, depending on its version.
  const added = ['default', 'module.exports', '__esModule']
  return names.filter((name) => !added.includes(name)).map((name) => `${path} ${name}`)
}

function typesOf({ folder }: Installation): string[] {
  const file = join(folder, 'dist/esm/embed.d.ts')
  const text = existsSync(file) ? readFileSync(file, 'utf8') : ''
  const exported = text.matchAll(/^export (?:type )?\{([^}]*)\}|^export (?:interface|type) (\w+)/gm)
  const names = [...exported].flatMap(([, list, name]) => name ?? list?.match(/\w+/g) ?? [])
  return names.filter((name) => /^[A-Z]/.test(name))
}

function acceptedFlags(installed: Installation, flags: readonly string[]): readonly string[] {
  try {
    installed.node(installed.program, ...flags.map((flag) => `${flag}=1`), '--version')
    return flags
  } catch (error) {
    const { stderr } = error as { readonly stderr: Buffer }
    const refused = /--[\w-]+/.exec(stderr.toString())?.[0] ?? ''
    if (!flags.includes(refused)) throw error
    return acceptedFlags(
      installed,
      flags.filter((flag) => flag !== refused),
    )
  }
}

type Served = Pick<Surface, 'variables' | 'rpcs' | 'routes' | 'metrics'>

/** The server ignores a known variable that is empty, and warns about an unknown one. */
async function servedBy(installed: Installation, wanted: Surface): Promise<Served> {
  const endpoint = `127.0.0.1:${await freePort()}`
  const url = `http://${endpoint}`
  const env = {
    ...Object.fromEntries([...wanted.variables, UNKNOWN_VARIABLE].map((name) => [name, ''])),
    ETCD_LISTEN_CLIENT_URLS: url,
    ETCD_ADVERTISE_CLIENT_URLS: url,
    ETCD_LISTEN_PEER_URLS: `http://127.0.0.1:${await freePort()}`,
  }
  const server = new Child(process.execPath, [installed.program], { env, cwd: installed.project })
  const client = new GrpcClient(endpoint)
  try {
    await server.waitForOutput(READY)
    const unknown: readonly string[] = server.output.match(/\bETCD_\w+/g) ?? []
    if (!unknown.includes(UNKNOWN_VARIABLE)) throw new Error('unknown variables go unreported')
    await client.ok('KV.Put', { key: Buffer.from('a') })
    const rpcs = await filter(wanted.rpcs, async (path) => {
      const result = await client.raw(path, MALFORMED)
      return result.ok || result.code !== UNIMPLEMENTED
    })
    const routes = await filter(wanted.routes, (route) => isRouted(url, route))
    const page = await (await fetch(`${url}/metrics`)).text()
    const metrics = page.match(/(?<=^# TYPE )\S+/gm) ?? []
    const variables = wanted.variables.filter((name) => !unknown.includes(name))
    return { variables, rpcs, routes, metrics }
  } finally {
    client.close()
    await server.kill9()
  }
}

async function isRouted(url: string, route: string): Promise<boolean> {
  const [method = '', path = ''] = route.split(' ')
  const response = await fetch(url + path, { method, ...(method === 'POST' && { body: '!' }) })
  await response.body?.cancel()
  return ![404, 405, 501].includes(response.status)
}

async function filter(
  items: readonly string[],
  holds: (item: string) => Promise<boolean>,
): Promise<string[]> {
  const kept: string[] = []
  for (const item of items) if (await holds(item)) kept.push(item)
  return kept
}
