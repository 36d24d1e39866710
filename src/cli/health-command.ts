/**
 * `quorate health`: asks /health of each server, for probes where there is no curl. It needs no user,
 * and works with the addresses of `--listen-metrics-urls` too.
 */

import { performance } from 'node:perf_hooks'
import { clientCommand, runClientCommand } from './client-command.ts'
import { askEach, type Asked } from '../client/endpoints.ts'
import type { ClientOptions } from '../client/etcd-client.ts'
import { readPage } from '../client/page.ts'
import { outputOption, print } from './output.ts'

interface Flags {
  readonly cluster?: boolean
  readonly serializable?: boolean
  readonly writeOut: string
}

export function runHealth(words: readonly string[]): Promise<number> {
  const command = clientCommand(
    'health',
    'Asks each server whether it can serve; the exit code is 1 when one cannot.',
  )
    .option('--cluster', 'ask all members of the cluster')
    .option('--serializable', 'ask about the server alone, whether or not there is a leader')
    .addOption(outputOption('simple', 'json'))
  return runClientCommand(command, words, async (options) => {
    const { cluster, serializable, writeOut } = command.opts<Flags>()
    const path = serializable === true ? '/health?serializable=true' : '/health'
    const asked = await askEach(options, cluster === true, (endpoint) =>
      tookMs(endpoint, path, options),
    )
    if (writeOut === 'json') print([JSON.stringify(asked.map(jsonOf))])
    else print(asked.map(sentenceOf))
    return asked.every(({ ok }) => ok) ? 0 : 1
  })
}

/** Throws when the server is not well, or gives no answer. */
async function tookMs(endpoint: string, path: string, options: ClientOptions): Promise<number> {
  const startMs = performance.now()
  const { status, body } = await readPage(endpoint, path, options).catch(explainHangUp)
  if (status !== 200) throw new Error(reasonIn(body) ?? `HTTP status ${status}`)
  return performance.now() - startMs
}

/** A TLS port and a peer port both close the connection on a plain HTTP request. */
function explainHangUp(error: NodeJS.ErrnoException): never {
  const isHangUp = error.code === 'ECONNRESET' && !error.message.includes('TLS')
  if (!isHangUp && error.code?.startsWith('HPE_') !== true) throw error
  throw new Error(
    'it closed the connection; does it want https:// and --cacert, or is it the port for members?',
  )
}

/** What stands behind `reason` in the answer of a server that is not well. */
function reasonIn(body: string): string | undefined {
  try {
    const { reason } = JSON.parse(body) as { readonly reason?: string }
    return reason === '' ? undefined : reason
  } catch {
    return undefined
  }
}

function sentenceOf(asked: Asked<number>): string {
  const { endpoint } = asked
  if (!asked.ok) return `${endpoint} is unhealthy: ${asked.reason}`
  return `${endpoint} is healthy: took ${durationText(asked.answer)}`
}

function jsonOf(asked: Asked<number>): object {
  const { endpoint } = asked
  if (!asked.ok) return { endpoint, health: false, error: asked.reason }
  return { endpoint, health: true, took: durationText(asked.answer) }
}

function durationText(ms: number): string {
  return `${ms.toFixed(3)}ms`
}
