/**
 * `health`: reads /health of each server, for probes in images without curl. It needs no login, and
 * also works with the addresses of `--listen-metrics-urls`.
 */

import { askEach, type Asked } from '../../client/endpoints.ts'
import type { ClientOptions } from '../../client/etcd-client.ts'
import { readPage } from '../../client/page.ts'
import type { Invocation } from '../command-spec.ts'
import { print } from '../output.ts'

interface ProbeFlags {
  readonly cluster?: boolean
  readonly serializable?: boolean
}

interface Healthy {
  readonly tookMs: number
  readonly isStandby: boolean
}

export async function probe({ flags, options }: Invocation<[], ProbeFlags>): Promise<number> {
  const { cluster = false, serializable, writeOut } = flags
  const path = serializable ? '/health?serializable=true' : '/health'
  const results = await askEach(options, cluster, (endpoint) => check(endpoint, path, options))
  print(writeOut === 'json' ? [JSON.stringify(results.map(jsonOf))] : results.map(sentenceOf))
  return results.every(({ ok }) => ok) ? 0 : 1
}

/** Throws if the server is unhealthy or does not respond. */
async function check(endpoint: string, path: string, options: ClientOptions): Promise<Healthy> {
  const startMs = performance.now()
  const { status, body } = await readPage(endpoint, path, options).catch(explainHangUp)
  if (status !== 200) throw new Error(reasonIn(body) ?? `HTTP status ${status}`)
  return { tookMs: performance.now() - startMs, isStandby: body.includes('"standby":true') }
}

/** A TLS port and a peer port both close the connection on a plain HTTP request. */
function explainHangUp(error: NodeJS.ErrnoException): never {
  const isHangUp = error.code === 'ECONNRESET' && !error.message.includes('TLS')
  if (!isHangUp && error.code?.startsWith('HPE_') !== true) throw error
  throw new Error(
    'it closed the connection; does it want https:// and --cacert, or is it the port for members?',
  )
}

/** Returns the `reason` field of an unhealthy server's response. */
function reasonIn(body: string): string | undefined {
  try {
    const { reason } = JSON.parse(body) as { readonly reason?: string }
    return reason === '' ? undefined : reason
  } catch {
    return undefined
  }
}

function sentenceOf(asked: Asked<Healthy>): string {
  const { endpoint } = asked
  if (!asked.ok) return `${endpoint} is unhealthy: ${asked.reason}`
  const { tookMs, isStandby } = asked.answer
  return `${endpoint} is healthy${isStandby ? ', as a read-only standby' : ''}: took ${durationText(tookMs)}`
}

function jsonOf(asked: Asked<Healthy>): object {
  const { endpoint } = asked
  if (!asked.ok) return { endpoint, health: false, error: asked.reason }
  const { tookMs, isStandby } = asked.answer
  return { endpoint, health: true, took: durationText(tookMs), ...(isStandby && { standby: true }) }
}

function durationText(ms: number): string {
  return `${ms.toFixed(3)}ms`
}
