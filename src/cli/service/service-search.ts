/** `quorate service list` and `watch`: print the instances of services and their changes. */

import { visible, visibleName } from '../../base/visible-text.ts'
import { reportBreak } from '../process/watch-break.ts'
import { localTime } from '../../client/time/local-time.ts'
import type { CacheChange } from '../../client/watches/range-cache.ts'
import { Retries } from '../../client/retries/retries.ts'
import { isBehind } from '../../discovery/datacenters.ts'
import type { DisabledMark } from '../../discovery/disabled-marks.ts'
import { joinNames } from '../../discovery/dns-name.ts'
import { addressOf, type ServiceInstance } from '../../discovery/service-instance.ts'
import {
  findScopes,
  listServices,
  type CheckedInstance,
  type DisabledInstance,
  type FoundScopes,
} from '../../discovery/service-listing.ts'
import { havingTags, parseTags, type Tagged } from '../../discovery/service-tags.ts'
import type { Invocation } from '../syntax/command-spec.ts'
import { isPretty, jsonLine, print, printText, warn } from '../process/output.ts'
import { isOwnDatacenter } from '../../discovery/client/own-datacenter.ts'
import { ServiceCache } from '../../discovery/client/service-cache.ts'

interface SearchFlags {
  readonly zone: string
  readonly dc?: string
  readonly tag?: readonly string[]
  readonly meta?: readonly string[]
}

type Search = Invocation<[name?: string], SearchFlags>

export async function list(search: Search): Promise<void> {
  const wanted = parseTags(search.flags.tag, search.flags.meta)
  const found = await scopesOf(search)
  const {
    instances,
    failing,
    disabled = [],
  } = await listServices(search.client.kv.range, found, wanted)
  const lines = (some: readonly CheckedInstance[]): string[] =>
    some.map((one) => lineOf(one, search.flags) + checkText(one))
  if (search.flags.writeOut === 'json') print([jsonLine(instances)])
  else if (isPretty(search.flags)) printText(lines(instances))
  else print(lines(instances))
  reportLag(found)
  reportHidden(instances)
  // Failing and disabled instances go to stderr, so that scripts do not send traffic to them.
  lines(failing).forEach(warn)
  for (const one of disabled) warn(disabledLine(one, search.flags))
}

export async function watch(search: Search): Promise<never> {
  const { client, flags } = search
  const wanted = parseTags(flags.tag, flags.meta)
  const isWanted = havingTags(wanted)
  const show = ({ type, value: instance }: CacheChange<ServiceInstance>): void => {
    if (!isWanted(instance)) return
    if (flags.writeOut === 'json') print([jsonLine({ type, instance })])
    else print([`${type === 'added' ? '+' : '-'} ${lineOf(instance, flags)}`])
  }
  const found = await scopesOf(search)
  const cache = new ServiceCache(client, found.scopes)
  const revision = await cache.align()
  // Unlike the cache, the first list includes check results.
  const { instances } = await listServices(
    (read) => client.kv.range({ ...read, revision }),
    found,
    wanted,
  )
  reportLag(found)
  reportHidden(instances)
  for (const instance of instances) show({ type: 'added', value: instance })
  const retries = new Retries(client, { onBreak: reportBreak })
  for (let isFirst = true; ; isFirst = false) {
    try {
      if (!isFirst)
        for await (const { changes } of cache.recover())
          cache.instanceChanges(changes).forEach(show)
      for await (const { changes } of cache.follow()) {
        retries.reset()
        cache.instanceChanges(changes).forEach(show)
      }
    } catch (error) {
      await retries.pauseAfter(error)
    }
  }
}

function scopesOf({ args: [service = ''], flags, options, client }: Search): Promise<FoundScopes> {
  const scope = { service, zone: flags.zone, datacenter: flags.dc }
  return findScopes(client.kv.range, scope, Date.now(), (name) => isOwnDatacenter(options, name))
}

/** Writes to stderr, to keep stdout readable for scripts. */
function reportLag({ datacenters = [] }: FoundScopes): void {
  for (const one of datacenters.filter(isBehind)) {
    const { name, lagSeconds } = one
    const how = lagSeconds === null ? 'is not complete yet' : `is ${lagSeconds} s behind`
    warn(`quorate: the copy from ${name} ${how}`)
  }
}

function reportHidden(instances: readonly ServiceInstance[]): void {
  const names = new Set(instances.flatMap(({ service, notInDns }) => (notInDns ? service : [])))
  for (const name of names) {
    warn(
      `quorate: DNS cannot find "${visibleName(name)}": its keys may have only a-z, 0-9, - and _`,
    )
  }
}

/** `  passing since 2026-01-31 12:00:00: HTTP status 200` */
function checkText({ check }: Pick<CheckedInstance, 'check'>): string {
  if (check === undefined) return ''
  const { status, since, output } = check
  const time = localTime(Date.parse(since))
  return `  ${status} since ${time}${remark(output)}`
}

/** `web/one 10.0.0.1:80  disabled by ops since 2026-01-31 12:00:00: debugging` */
function disabledLine(instance: DisabledInstance, flags: Search['flags']): string {
  const { service, datacenter, id, host, port = 0, disabled } = instance
  const start =
    host === undefined
      ? visible(`${joinNames(service, datacenter)}/${id} (not registered)`)
      : lineOf({ ...instance, host, port }, flags)
  return `${start}  ${markText(disabled)}${checkText(instance)}`
}

function markText({ by, since, until = '', reason }: DisabledMark): string {
  const time = (word: string, text: string): string =>
    Number.isNaN(Date.parse(text)) ? '' : ` ${word} ${localTime(Date.parse(text))}`
  const period = time('since', since) + time('until', until)
  return `disabled${by && ` by ${visible(by)}`}${period}${remark(reason)}`
}

/** The text comes from another program, so its control characters are stripped. */
function remark(text: string): string {
  return text && `: ${text.replaceAll(/\p{Cc}+/gu, ' ')}`
}

/** A filter shows the tags in a pipe too, because a script that uses one expects them. */
function lineOf(instance: ServiceInstance, flags: Search['flags']): string {
  const { service, id, datacenter } = instance
  const line = `${joinNames(service, datacenter)}/${id} ${addressOf(instance)}`
  const showsTags = isPretty(flags) || flags.tag !== undefined || flags.meta !== undefined
  return showsTags ? visibleName(line + tagsText(instance)) : visible(line)
}

/** ` [canary, eu] {version=2}` */
function tagsText({ tags, meta }: Tagged): string {
  const pairs = meta && Object.entries(meta).map(([key, value]) => `${key}=${value}`)
  return (tags ? ` [${tags.join(', ')}]` : '') + (pairs ? ` {${pairs.join(', ')}}` : '')
}
