/** `schema` and `watchers`. */

import { readFile } from 'node:fs/promises'
import { counted, keysText } from '../../base/amounts.ts'
import { endOfPrefix } from '../../base/key-range.ts'
import { ZERO_KEY, type Key } from '../../base/key.ts'
import { keyPattern, SCHEMA_PREFIX } from '../../base/schema-keys.ts'
import { hasCode } from '../../client/client-call.ts'
import type { EtcdClient } from '../../client/etcd-client.ts'
import { RemoteKeys } from '../../client/revert/remote-keys.ts'
import { schemaProblems } from '../../client/schema-check.ts'
import { decodeKeyValue } from '../../codec/mvccpb.ts'
import {
  MissingMember_Reason as Reason,
  SettingsService,
  type KeyWatch,
  type MissingMember,
} from '../../codec/settingspb.ts'
import { visible } from '../../config/texts.ts'
import { STATUS } from '../../rpc/status.ts'
import { textOfFile } from '../../transfer/file-text.ts'
import type { Invocation } from '../command-spec.ts'
import { tableLines } from '../formats/table.ts'
import { print, warn } from '../output.ts'
import { keyOfText, textOfKey } from '../raw-text.ts'
import { keyText } from '../revert/revert-text.ts'
import { rangeOf } from './request.ts'

const EXIT_INCOMPLETE = 3
const REASONS = {
  [Reason.UNREACHABLE]: 'is unreachable',
  [Reason.OLDER]: 'runs a release before 0.4.0',
  [Reason.BEHIND]: 'has not caught up',
} as Readonly<Record<number, string>>

export async function setSchema({
  args: [pattern, path],
  client,
  input,
}: Invocation<readonly [string, string]>): Promise<number> {
  const file = path === '-' ? await input.rest() : await readFile(path)
  const schema = { key: keyOf(pattern), value: Buffer.from(textOfFile(file, false).trim()) }
  const settings = client.service(SettingsService)
  // etcd would store the key and check nothing, so ask first.
  const { warnings } = await settings.check({ values: [schema] }).catch(explainAbsence)
  await client.kv.put(schema)
  for (const warning of warnings) warn(`Warning: ${visible(warning)}`)
  const { missing } = await settings.awaitSchemas({})
  print([`Set the schema ${keyText(keyOfText(pattern))}.`])
  warnOfMissing(missing, 'so writes through it are not checked yet')
  const isSound = await checkStored(client, keyOfText(pattern))
  return isSound && missing.length === 0 ? 0 : EXIT_INCOMPLETE
}

export async function getSchema({
  args: [pattern],
  client,
}: Invocation<readonly [string]>): Promise<void> {
  const [record] = (await client.kv.range({ key: keyOf(pattern) })).kvs
  if (record === undefined) throw noSchema(pattern)
  print([decodeKeyValue(record).value])
}

export async function listSchemas({ client }: Invocation): Promise<void> {
  print((await patternsOf(client)).map(textOfKey))
}

export async function deleteSchema({
  args: [pattern],
  client,
}: Invocation<readonly [string]>): Promise<void> {
  const { deleted } = await client.kv.deleteRange({ key: keyOf(pattern) })
  if (deleted === 0) throw noSchema(pattern)
  const { missing } = await client.service(SettingsService).awaitSchemas({}).catch(explainAbsence)
  print([`Deleted the schema ${keyText(keyOfText(pattern))}.`])
  warnOfMissing(
    missing.filter(({ reason }) => reason !== Reason.OLDER),
    'so it may still check the schema',
  )
}

export async function checkSchemas({
  args: [pattern],
  client,
}: Invocation<readonly [string?]>): Promise<number> {
  await client.service(SettingsService).check({}).catch(explainAbsence)
  const patterns = (await patternsOf(client)).filter(
    (one) => pattern === undefined || one === keyOfText(pattern),
  )
  if (pattern !== undefined && patterns.length === 0) throw noSchema(pattern)
  let isSound = true
  for (const one of patterns) {
    if (!(await checkStored(client, one))) isSound = false
  }
  return isSound ? 0 : EXIT_INCOMPLETE
}

export async function listWatchers({
  args: [key],
  flags,
  client,
}: Invocation<readonly [string]>): Promise<void> {
  const request = { key: keyOfText(key) }
  const { revision, watches, count, missing } = await client
    .service(SettingsService)
    .watchers(request)
    .catch(explainAbsence)
  const rows = watches.map((watch) => {
    const { member, address, user, isCurrent } = watch
    return { member, address, user, watches: rangeText(watch), current: isCurrent }
  })
  warnOfMissing(missing, 'so its watches are not listed')
  if (flags.writeOut === 'json') {
    return print([
      JSON.stringify({ revision, count, watches: rows, missing: missing.map(({ name }) => name) }),
    ])
  }
  const headings = ['member', 'address', 'user', 'watches', `revision ${revision}`]
  const cells = rows.map((row) => [
    visible(row.member),
    row.address,
    visible(row.user || '-'),
    row.watches,
    row.current ? 'sent' : 'NOT SENT',
  ])
  print(count === 0 ? ['Nobody watches this key.'] : tableLines({ headings, rows: cells }))
  if (count > rows.length) warn(`showing ${rows.length} of ${count} watches`)
}

/** Prints the stored values that break a schema, and returns whether there are none. */
async function checkStored(client: EtcdClient, text: Key): Promise<boolean> {
  const pattern = keyPattern(text)
  const range = rangeOf([textOfKey(pattern.prefix)], { prefix: true })
  const keys = new RemoteKeys(client)
  const { header } = await keys.range({ key: range.key, countOnly: true })
  let [count, bad] = [0, 0]
  for await (const page of keys.pages(range, header?.revision ?? 0)) {
    const values = page.filter(({ key }) => pattern.matches(key))
    const problems = await schemaProblems(client, values)
    print(problems.map(visible))
    count += values.length
    bad += problems.length
  }
  print([`${keyText(text)} covers ${keysText(count)}, with ${counted(bad, 'bad value')}.`])
  return bad === 0
}

async function patternsOf(client: EtcdClient): Promise<Key[]> {
  const { kvs } = await client.kv.range({
    ...rangeOf([SCHEMA_PREFIX], { prefix: true }),
    keysOnly: true,
  })
  return kvs.map((record) => decodeKeyValue(record).key.slice(SCHEMA_PREFIX.length) as Key)
}

function keyOf(pattern: string): Key {
  return keyOfText(SCHEMA_PREFIX + pattern)
}

function noSchema(pattern: string): Error {
  return new Error(`there is no schema ${pattern}; "quorate schema list" shows the patterns`)
}

function rangeText({ key, rangeEnd }: KeyWatch): string {
  if (rangeEnd === '') return keyText(key)
  if (rangeEnd === endOfPrefix(key)) return `${keyText(key)}*`
  if (rangeEnd !== ZERO_KEY) return `${keyText(key)} to ${keyText(rangeEnd)}`
  return key <= ZERO_KEY ? 'all keys' : `from ${keyText(key)}`
}

function warnOfMissing(missing: readonly MissingMember[], consequence: string): void {
  for (const { name, reason } of missing)
    warn(`Warning: ${visible(name)} ${REASONS[reason]}, ${consequence}`)
}

function explainAbsence(error: unknown): never {
  if (!hasCode(error, STATUS.UNIMPLEMENTED)) throw error
  throw new Error('this needs Quorate 0.4.0 or later, and the server is etcd or an older release')
}
