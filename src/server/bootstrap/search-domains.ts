/** SRV lookups with the search domains of resolv.conf, which Go applies and Node does not. */

import type { SrvRecord } from 'node:dns'
import { resolveSrv } from 'node:dns/promises'
import { readFile } from 'node:fs/promises'
import { hostname } from 'node:os'
import { reasonOf } from '../../base/reason.ts'
import type { LookUpRecords } from './member-records.ts'

const NDOTS_MAX = 15

export async function lookUpSrv(name: string): Promise<readonly SrvRecord[]> {
  const resolvConf = await readFile('/etc/resolv.conf', 'utf8').catch(() => '')
  return firstRecords(namesToTry(name, resolvConf, hostname()), resolveSrv)
}

/** Follows resolv.conf(5). `host` supplies the search domain when the file has none. */
export function namesToTry(name: string, resolvConf: string, host: string): readonly string[] {
  if (name.endsWith('.')) return [name]
  let domains = /\.(.+)/.exec(host)?.slice(1) ?? []
  let ndots = 1
  for (const line of resolvConf.split('\n')) {
    const [keyword, ...values] = line
      .replace(/[#;].*/s, '')
      .trim()
      .split(/\s+/)
    if (keyword === 'search' || keyword === 'domain') domains = values
    if (keyword === 'options') ndots = Number(/\bndots:(\d+)/.exec(values.join())?.[1] ?? ndots)
  }
  const searched = domains.filter((domain) => domain !== '.').map((domain) => `${name}.${domain}`)
  const dots = name.split('.').length - 1
  return dots >= Math.min(ndots, NDOTS_MAX) ? [name, ...searched] : [...searched, name]
}

/** Returns the records of the first name that has any; otherwise throws with every failure. */
export async function firstRecords(
  names: readonly string[],
  lookUp: LookUpRecords,
): Promise<readonly SrvRecord[]> {
  const problems: string[] = []
  for (const name of names) {
    try {
      return await lookUp(name)
    } catch (error) {
      problems.push(reasonOf(error))
    }
  }
  throw new Error(problems.join(', '))
}
