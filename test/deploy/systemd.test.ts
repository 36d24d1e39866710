/** The unit and the snippet for logrotate. */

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

test('the settings in the unit are some of the program, and keep the data where it may write', () => {
  const pairs = valuesOf('Environment').map((text) => text.split('=') as [string, string])
  const { dataDirectory } = configOf(Object.fromEntries(pairs))
  expect(dataDirectory).toBe(`/var/lib/${valuesOf('StateDirectory')[0]}`)
})

test('the unit waits for a word of readiness that comes from another process', () => {
  expect([valuesOf('Type'), valuesOf('NotifyAccess')]).toEqual([['notify'], ['all']])
})

const missing = missingTool('systemd-analyze', '--version')
test.skipIf(missing !== undefined)(`systemd has nothing to say against it${missing ?? ''}`, () => {
  const folder = mkdtempSync(join(tmpdir(), 'quorate-unit-'))
  onTestFinished(() => rmSync(folder, { recursive: true }))
  const path = join(folder, 'quorate.service')
  writeFileSync(path, unit)
  const words = ['verify', '--man=no', '--recursive-errors=no', path]
  const said = execFileSync('systemd-analyze', words, { encoding: 'utf8', stdio: 'pipe' })
  expect(said).toBe('')
})

test('rotated logs are opened again by the same service, and lie where it writes them', () => {
  const snippet = readDeployed('systemd/quorate.logrotate')
  expect(snippet).toContain('--signal=HUP quorate.service')
  expect(snippet).toMatch(new RegExp(`^/var/log/${valuesOf('LogsDirectory')[0]}/`, 'm'))
})

test("the unit says what to set for etcd's data directory", () => {
  expect(unit).toMatch(/^# +DynamicUser=no\n# +User=etcd\n# +ReadWritePaths=\/var\/lib\/etcd$/m)
})
