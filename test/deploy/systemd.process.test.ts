/** The systemd unit and the logrotate configuration. */

import { execFileSync } from 'node:child_process'
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { expect, onTestFinished, test } from 'vitest'
import { configOf, readDeployed } from './files.ts'
import { missingTool } from './tools.ts'

const unit = readDeployed('systemd/quorate.service')

function valuesOf(key: string): readonly string[] {
  return [...unit.matchAll(new RegExp(`^${key}=(.*)$`, 'gm'))].map(([, value]) => value ?? '')
}

test("the unit's settings are valid and keep the data in a folder that it may write to", () => {
  const pairs = valuesOf('Environment').map((text) => text.split('=') as [string, string])
  const { dataDirectory } = configOf(Object.fromEntries(pairs))
  expect(dataDirectory).toBe(`/var/lib/${valuesOf('StateDirectory')[0]}`)
})

test('the unit waits for the mounts of its data and its backup', () => {
  const [, backup] = /^#ETCD_BACKUP_TO=(\/.*)$/m.exec(readDeployed('debian/recovery.env')) ?? []
  const data = `/var/lib/${valuesOf('StateDirectory')[0]}`
  expect(valuesOf('RequiresMountsFor').flatMap((paths) => paths.split(' '))).toEqual([data, backup])
})

test("the package's examples for a backup and a standby are valid settings", () => {
  const examples = [...readDeployed('debian/recovery.env').matchAll(/^#(ETCD_\w+)=(.*)$/gm)]
  const variables = Object.fromEntries(examples.map(([, name, value]) => [name, value || 'secret']))
  const { ETCD_STANDBY_OF: _source, ...backup } = variables
  const { ETCD_RESTORE_IF_EMPTY: _restores, ...standby } = variables
  expect(configOf(backup).backup?.restoresIfEmpty).toBe(true)
  expect(configOf(standby).standbyOf?.endpoints).toHaveLength(3)
})

test('the unit accepts the readiness message from a child process', () => {
  expect([valuesOf('Type'), valuesOf('NotifyAccess')]).toEqual([['notify'], ['all']])
})

test('the unit reloads without /bin/kill, which a minimal Debian lacks', () => {
  const script = 'trap "echo reloaded" HUP; MAINPID=$$ /bin/sh -c "$1"'
  const [command = ''] = valuesOf('ExecReload')
  expect(command).toMatch(/^\/bin\/sh /)
  const output = execFileSync('/bin/sh', ['-c', script, 'sh', command], { env: { PATH: '/none' } })
  expect(String(output)).toBe('reloaded\n')
})

const missing = missingTool('systemd-analyze', '--version')
test.skipIf(missing !== undefined)(`systemd-analyze accepts the unit${missing ?? ''}`, () => {
  const folder = mkdtempSync(join(tmpdir(), 'quorate-unit-'))
  onTestFinished(() => rmSync(folder, { recursive: true }))
  const path = join(folder, 'quorate.service')
  writeFileSync(path, unit)
  const args = ['verify', '--man=no', '--recursive-errors=no', path]
  const report = execFileSync('systemd-analyze', args, { encoding: 'utf8', stdio: 'pipe' })
  expect(report).toBe('')
})

test('logrotate covers the log folder and signals the service to reopen its logs', () => {
  const snippet = readDeployed('systemd/quorate.logrotate')
  expect(snippet).toContain('--signal=HUP quorate.service')
  expect(snippet).toMatch(new RegExp(`^/var/log/${valuesOf('LogsDirectory')[0]}/`, 'm'))
})

test("the unit says what to set for etcd's data directory", () => {
  expect(unit).toMatch(/^# +User=etcd\n# +ReadWritePaths=\/var\/lib\/etcd$/m)
  expect(unit).toMatch(/^# +\[Unit]\n# +RequiresMountsFor=\/var\/lib\/etcd$/m)
})
