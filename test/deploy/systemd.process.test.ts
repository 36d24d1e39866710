/** The text of the systemd unit. test/release runs it. */

import { execFileSync } from 'node:child_process'
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { expect, onTestFinished, test } from 'vitest'
import { findProgram, isMissing, suiteName } from '../support/programs/programs.ts'
import { configOf, readDeployed } from './files.ts'

const unit = readDeployed('systemd/quorate.service')

function valuesOf(key: string): readonly string[] {
  return [...unit.matchAll(new RegExp(`^${key}=(.*)$`, 'gm'))].map(([, value]) => value ?? '')
}

test("the unit's settings are valid and keep the data in a folder that it may write to", () => {
  const pairs = valuesOf('Environment').map((text) => text.split('=') as [string, string])
  const { dataDirectory } = configOf(Object.fromEntries(pairs))
  expect(dataDirectory).toBe(`/var/lib/${valuesOf('StateDirectory')[0]}`)
})

test('the unit waits for the mount of its data', () => {
  expect(valuesOf('RequiresMountsFor')).toEqual([`/var/lib/${valuesOf('StateDirectory')[0]}`])
})

test("the package's examples for a backup and a standby are valid settings", () => {
  const examples = [...readDeployed('debian/recovery.env').matchAll(/^#(ETCD_\w+)=(.*)$/gm)]
  const variables = Object.fromEntries(examples.map(([, name, value]) => [name, value || 'secret']))
  const { ETCD_STANDBY_OF: _source, ...backup } = variables
  const { ETCD_RESTORE_IF_EMPTY: _restores, ...standby } = variables
  expect(configOf(backup).backup?.restoresIfEmpty).toBe(true)
  expect(configOf(standby).standbyOf?.endpoints).toHaveLength(3)
})

const SYSTEMD_ANALYZE = findProgram('systemd-analyze')
test.skipIf(isMissing(SYSTEMD_ANALYZE))(
  suiteName('systemd-analyze accepts the unit', SYSTEMD_ANALYZE),
  () => {
    const folder = mkdtempSync(join(tmpdir(), 'quorate-unit-'))
    onTestFinished(() => rmSync(folder, { recursive: true }))
    const path = join(folder, 'quorate.service')
    writeFileSync(path, unit)
    const args = ['verify', '--man=no', '--recursive-errors=no', path]
    const report = execFileSync('systemd-analyze', args, { encoding: 'utf8', stdio: 'pipe' })
    expect(report).toBe('')
  },
)

test("the unit says what to set for etcd's data directory", () => {
  expect(unit).toMatch(/^# +User=etcd\n# +ReadWritePaths=\/var\/lib\/etcd$/m)
  expect(unit).toMatch(/^# +\[Unit]\n# +RequiresMountsFor=\/var\/lib\/etcd$/m)
})
