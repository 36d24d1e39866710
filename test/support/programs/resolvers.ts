/**
 * Starts BIND and Unbound as caching resolvers in front of a test's DNS servers. They send from
 * 127.0.0.1 and forward the root too, so they cannot reach the root servers.
 */

import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { Child } from '../processes/child-process.ts'
import { freePort } from '../processes/free-port.ts'
import type { TestBed } from '../processes/test-bed.ts'
import { findProgram, programOf } from './programs.ts'

export const BIND = findProgram('named')
export const UNBOUND = findProgram('unbound')

/**
 * Maps each zone to the loopback port of its server. The first server also gets all other names.
 */
export type ZonePorts = Readonly<Record<string, number>>

export interface RunningResolver {
  readonly child: Child
  /** For UDP and TCP, on 127.0.0.1. */
  readonly port: number
}

export async function startBind(bed: TestBed, zones: ZonePorts): Promise<RunningResolver> {
  const [folder, port] = [bed.temporaryDirectory(), await freePort()]
  const forward = (to: number): string => `forward only; forwarders { 127.0.0.1 port ${to}; };`
  const file = join(folder, 'named.conf')
  const forwarded = Object.entries(zones).map(
    ([zone, to]) => `zone "${zone}" { type forward; ${forward(to)} };`,
  )
  writeFileSync(
    file,
    `options {
      directory "${folder}"; pid-file none; session-keyfile none;
      listen-on port ${port} { 127.0.0.1; }; listen-on-v6 { none; };
      query-source address 127.0.0.1; ${forward(firstPort(zones))}
      dnssec-validation no; empty-zones-enable no; max-cache-size 8m;
    };
    controls { };
    ${forwarded.join('\n')}\n`,
  )
  const child = bed.track(new Child(programOf(BIND).path, ['-g', '-4', '-n', '1', '-c', file]))
  await child.waitForOutput(/\d running$/m)
  return { child, port }
}

/** Uses stub zones, as the manual advises. Unbound then asks for a name label by label. */
export async function startUnbound(bed: TestBed, zones: ZonePorts): Promise<RunningResolver> {
  const [folder, port] = [bed.temporaryDirectory(), await freePort()]
  const file = join(folder, 'unbound.conf')
  const stubs = Object.entries(zones).map(
    ([zone, to]) => `stub-zone:\n name: "${zone}"\n stub-addr: 127.0.0.1@${to}`,
  )
  writeFileSync(
    file,
    `server:
      directory: "${folder}"
      chroot: ""
      username: ""
      pidfile: ""
      use-syslog: no
      interface: 127.0.0.1@${port}
      outgoing-interface: 127.0.0.1
      do-ip6: no
      do-not-query-localhost: no
      module-config: "iterator"
      qname-minimisation: yes
      qname-minimisation-strict: yes
    forward-zone:
      name: "."
      forward-addr: 127.0.0.1@${firstPort(zones)}
    ${stubs.join('\n')}\n`,
  )
  const child = bed.track(new Child(programOf(UNBOUND).path, ['-d', '-c', file]))
  await child.waitForOutput(/start of service/)
  return { child, port }
}

function firstPort(zones: ZonePorts): number {
  const [port] = Object.values(zones)
  if (port === undefined) throw new Error('a resolver needs at least one zone')
  return port
}
