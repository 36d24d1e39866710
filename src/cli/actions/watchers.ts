/** `watchers`: lists the clients that watch a key, on all members. */

import { endOfPrefix } from '../../base/key-range.ts'
import { ZERO_KEY } from '../../base/key.ts'
import { SettingsService, type KeyWatch } from '../../codec/generated/settingspb.ts'
import { visibleName } from '../../config/texts.ts'
import type { Invocation } from '../command-spec.ts'
import { tableLines } from '../formats/table.ts'
import { jsonLine, print, warn } from '../output.ts'
import { keyOfText } from '../raw-text.ts'
import { keyText } from '../revert/revert-text.ts'
import { explainAbsence, warnOfMissing } from './settings-gaps.ts'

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
      jsonLine({ revision, count, watches: rows, missing: missing.map(({ name }) => name) }),
    ])
  }
  const headings = ['member', 'address', 'user', 'watches', `revision ${revision}`]
  const cells = rows.map((row) => [
    visibleName(row.member),
    row.address,
    visibleName(row.user || '-'),
    row.watches,
    row.current ? 'sent' : 'NOT SENT',
  ])
  print(count === 0 ? ['Nobody watches this key.'] : tableLines({ headings, rows: cells }))
  if (count > rows.length) warn(`showing ${rows.length} of ${count} watches`)
}

function rangeText({ key, rangeEnd }: KeyWatch): string {
  if (rangeEnd === '') return key === '' ? 'a wider range' : keyText(key)
  if (rangeEnd === endOfPrefix(key)) return `${keyText(key)}*`
  if (rangeEnd !== ZERO_KEY) return `${keyText(key)} to ${keyText(rangeEnd)}`
  return key <= ZERO_KEY ? 'all keys' : `from ${keyText(key)}`
}
