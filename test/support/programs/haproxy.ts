/**
 * Starts HAProxy with the manual's configuration: its servers come from the SRV records of one
 * name.
 */

import assert from 'node:assert'
import { writeFileSync } from 'node:fs'
import { connect } from 'node:net'
import { join } from 'node:path'
import { text } from 'node:stream/consumers'
import { blockIn } from '../../docs/pages.ts'
import { PATIENCE_MS } from '../patience.ts'
import { Child } from '../processes/child-process.ts'
import { freePort } from '../processes/free-port.ts'
import type { TestBed } from '../processes/test-bed.ts'
import { until } from '../until.ts'
import { findProgram, programOf } from './programs.ts'

export const HAPROXY = findProgram('haproxy')

export interface HaproxyOptions {
  /** The loopback port of the DNS server or resolver. */
  readonly dnsPort: number
  /** Such as `_web._tcp.skydns.local`. */
  readonly name: string
  /** The time between questions. Defaults to 100. */
  readonly resolveMs?: number
}

export interface RunningHaproxy {
  readonly child: Child
  readonly url: string
  /** Maps the `address:port` of each server that gets requests to its weight. */
  weights(): Promise<Record<string, number>>
}

const RUNNING = '2'

/** Uses no health checks and no retries, so a request to a stopped server fails. */
export async function startHaproxy(
  bed: TestBed,
  { dnsPort, name, resolveMs = 100 }: HaproxyOptions,
): Promise<RunningHaproxy> {
  const [port, statsPort] = [await freePort(), await freePort()]
  const file = join(bed.temporaryDirectory(), 'haproxy.cfg')
  const recipe = blockIn('docs/service-discovery.md', 'Stop without a failed request', 'haproxy')
    .replace('127.0.0.1:5353', `127.0.0.1:${dnsPort}\n  timeout resolve ${resolveMs}`)
    .replace('bind :80', `bind 127.0.0.1:${port}`)
    .replace('_web._tcp.skydns.local', name)
  assert(recipe.includes(`:${dnsPort}`) && recipe.includes(`:${port}`), 'the manual has changed')
  writeFileSync(
    file,
    `global
      nbthread 1
      maxconn 200
      stats socket ipv4@127.0.0.1:${statsPort}
    defaults
      mode http
      retries 0
      timeout connect ${PATIENCE_MS}
      timeout client ${PATIENCE_MS}
      timeout server ${PATIENCE_MS}
    ${recipe}\n`,
  )
  const child = bed.track(new Child(programOf(HAPROXY).path, ['-db', '-f', file]))
  const weights = (): ReturnType<typeof weightsAt> => weightsAt(statsPort)
  await until('HAProxy is running', weights)
  return { child, url: `http://127.0.0.1:${port}/`, weights }
}

async function weightsAt(statsPort: number): Promise<Record<string, number>> {
  const socket = connect(statsPort, '127.0.0.1')
  socket.write('show servers state\n')
  const [, header = '', ...rows] = (await text(socket)).trim().split('\n')
  const columns = header.split(' ').slice(1)
  const weights: Record<string, number> = {}
  for (const row of rows) {
    const field = (column: string): string | undefined => row.split(' ')[columns.indexOf(column)]
    if (field('srv_op_state') !== RUNNING || field('srv_addr') === '-') continue
    weights[`${field('srv_addr')}:${field('srv_port')}`] = Number(field('srv_uweight'))
  }
  return weights
}
