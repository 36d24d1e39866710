/** `quorate service list` and `watch`: print the instances of services and their changes. */

import type { Command } from 'commander'
import { reportBreak } from '../watch-break.ts'
import { EtcdClient, type ClientOptions } from '../../client/etcd-client.ts'
import { isBehind } from '../../discovery/datacenters.ts'
import { joinNames } from '../../discovery/dns-name.ts'
import {
  addressOf,
  DEFAULT_ZONE,
  type ServiceInstance,
  type ServiceScope,
} from '../../discovery/service-instance.ts'
import {
  findScopes,
  listServices,
  type CheckedInstance,
  type FoundScopes,
  type ReadRange,
} from '../../discovery/service-listing.ts'
import { clientCommand, runClientCommand } from '../client-command.ts'
import { outputOption, print } from '../output.ts'
import { isOwnDatacenter } from '../../discovery/client/own-datacenter.ts'
import { readerOf, serviceChanges } from '../../discovery/client/service-changes.ts'

interface ListFlags {
  readonly zone: string
  readonly dc?: string
  readonly writeOut: string
}

export function listCommand(): Command {
  return withListFlags(
    clientCommand('service list', 'Prints the instances of a service, or of all services.'),
  )
}

export function list(words: readonly string[]): Promise<number> {
  const command = listCommand()
  return runClientCommand(command, words, async (options, [service = '']) => {
    const { zone, writeOut, dc: datacenter } = command.opts<ListFlags>()
    const client = new EtcdClient(options)
    const read = readerOf(client)
    const found = await scopesOf(options, read, { service, zone, datacenter })
    const { instances, failing } = await listServices(read, found)
    await client.close()
    if (writeOut === 'json') print([JSON.stringify(instances)])
    else print(instances.map((one) => lineOf(one) + checkText(one)))
    reportLag(found)
    // Failing instances go to stderr, so that scripts do not send traffic to them.
    for (const one of failing) process.stderr.write(`${lineOf(one)}${checkText(one)}\n`)
    return 0
  })
}

export function watchCommand(): Command {
  return withListFlags(
    clientCommand('service watch', 'Prints the instances, then each one that is added or removed.'),
  )
}

export function watch(words: readonly string[]): Promise<number> {
  const command = watchCommand()
  return runClientCommand(command, words, async (options, [service = '']) => {
    const { zone, writeOut, dc: datacenter } = command.opts<ListFlags>()
    const client = new EtcdClient(options)
    const show = (type: 'added' | 'removed', instance: ServiceInstance): void => {
      if (writeOut === 'json') print([JSON.stringify({ type, instance })])
      else print([`${type === 'added' ? '+' : '-'} ${lineOf(instance)}`])
    }
    const read = readerOf(client)
    const found = await scopesOf(options, read, { service, zone, datacenter })
    const { instances, revision } = await listServices(read, found)
    reportLag(found)
    for (const instance of instances) show('added', instance)
    for await (const change of serviceChanges(client, found.scopes, revision, reportBreak)) {
      show(change.type, change.instance)
    }
    throw new Error('the server has ended the watch')
  })
}

function scopesOf(
  options: ClientOptions,
  read: ReadRange,
  scope: ServiceScope,
): Promise<FoundScopes> {
  return findScopes(read, scope, Date.now(), (name) => isOwnDatacenter(options, name))
}

/** Writes to stderr, to keep stdout readable for scripts. */
function reportLag({ datacenters = [] }: FoundScopes): void {
  for (const one of datacenters.filter(isBehind)) {
    const { name, lagSeconds } = one
    const how = lagSeconds === null ? 'is not complete yet' : `is ${lagSeconds} s behind`
    process.stderr.write(`quorate: the copy from ${name} ${how}\n`)
  }
}

/** `  passing since 2026-01-31 12:00:00: HTTP status 200` */
function checkText({ check }: CheckedInstance): string {
  if (check === undefined) return ''
  const { status, since, output } = check
  // The Swedish locale formats local time as ISO 8601.
  const time = new Date(since).toLocaleString('sv')
  // The output comes from another program, so strip control characters.
  const text = output.replaceAll(/\p{Cc}+/gu, ' ')
  return `  ${status} since ${time}${text === '' ? '' : `: ${text}`}`
}

function lineOf(instance: ServiceInstance): string {
  const { service, id, datacenter } = instance
  return `${joinNames(service, datacenter)}/${id} ${addressOf(instance)}`
}

function withListFlags(command: Command): Command {
  return command
    .argument('[name]', 'service name (default: all services)')
    .option('--zone <name>', 'DNS zone of the services', DEFAULT_ZONE)
    .option('--dc <name>', 'another data centre, or "all" (nearest first)')
    .addOption(outputOption('simple', 'json'))
}
