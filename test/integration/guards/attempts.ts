/** Ways to approach a server. Each resolves with ADMITTED or with the reason for the refusal. */

import { once } from 'node:events'
import { readFileSync } from 'node:fs'
import { createServer } from 'node:tls'
import { Child } from '../../support/processes/child-process.ts'
import { freePort } from '../../support/processes/free-port.ts'
import { findEtcdctl, programOf } from '../../support/programs/programs.ts'
import {
  READY,
  serverArguments,
  type RunningServer,
  type TestBed,
} from '../../support/processes/test-bed.ts'
import { until } from '../../support/until.ts'
import type { Identity } from './authority.ts'

export const ADMITTED = 'admitted'
export const foundEtcdctl = findEtcdctl()

export async function run(program: string, ...words: readonly string[]): Promise<string> {
  const child = new Child(program, words)
  const { code } = await child.waitForExit()
  return code === 0 ? ADMITTED : child.output
}

export function curl(url: string, ...words: readonly string[]): Promise<string> {
  return run('curl', '-q', '-sS', '--noproxy', '*', '--http1.1', '--fail-with-body', ...words, url)
}

export function etcdctl(url: string, ...words: readonly string[]): Promise<string> {
  const patient = ['--dial-timeout=30s', '--command-timeout=30s']
  return run(programOf(foundEtcdctl).path, `--endpoints=${url}`, ...patient, ...words)
}

export function handshake(url: string, ...words: readonly string[]): Promise<string> {
  return run('openssl', 's_client', '-brief', '-connect', new URL(url).host, ...words)
}

/** Returns the certificate flags for curl and etcdctl. */
export function showing({ cert, key }: Identity): string[] {
  return ['--cert', cert, '--key', key]
}

let lastSource = 1

/**
 * Dials a member's peer port and resolves with the reason that the member logs for rejecting it.
 * Each call comes from another loopback address, because the log limits warnings per address.
 */
export async function dialIn(member: RunningServer, ...words: readonly string[]): Promise<string> {
  const source = `127.0.0.${++lastSource}`
  await curl(member.peerUrl, '--insecure', '--interface', source, ...words)
  const line = new RegExp(`rejected connection on peer endpoint.*"${source}:.*`)
  return await until('a rejection', () => line.exec(member.child.output)?.[0])
}

/** Adds a learner that presents `identity`, and reports whether the cluster talks to it. */
export async function beDialled(
  member: RunningServer,
  asRoot: readonly string[],
  identity: Identity,
): Promise<string> {
  const port = await freePort()
  const impostor = createServer({
    cert: readFileSync(identity.cert),
    key: readFileSync(identity.key),
  })
  const outcome = new Promise<string>((resolve) => {
    impostor.on('tlsClientError', () => resolve('hung up'))
    impostor.on('secureConnection', (socket) => {
      socket.on('error', () => undefined).on('close', () => resolve('hung up'))
      socket.on('data', () => {
        resolve(ADMITTED)
        socket.destroy()
      })
    })
  })
  await once(impostor.listen(port, '127.0.0.1'), 'listening')
  const words = [`--endpoints=${member.clientUrl}`, '--command-timeout=30s', ...asRoot]
  const add = ['member', 'add', 'x', '--learner', `--peer-urls=https://127.0.0.1:${port}`]
  const adding = new Child(programOf(foundEtcdctl).path, [...words, ...add])
  await adding.waitForExit()
  const [, id] = /Member +(\w+) added/.exec(adding.output) ?? []
  try {
    if (id === undefined) throw new Error(adding.tail())
    return await outcome
  } finally {
    impostor.close()
    await etcdctl(member.clientUrl, ...asRoot, 'member', 'remove', id ?? '')
  }
}

/** Starts a member that registers at `registry`, and resolves when it serves or logs a failure. */
export async function register(
  bed: TestBed,
  registry: RunningServer,
  token: string,
  ...flags: readonly string[]
): Promise<string> {
  const discovery = [`--discovery-token=${token}`, `--discovery-endpoints=${registry.endpoint}`]
  const { args } = await serverArguments(bed.temporaryDirectory())
  const placed = args.slice(0, args.indexOf('--initial-cluster'))
  const child = bed.spawnQuorate([...placed, ...discovery, ...flags])
  await child.waitForOutput(new RegExp(`${READY.source}|"reason":|"level":"error"`))
  await child.kill9()
  return READY.test(child.output) ? ADMITTED : child.output
}
