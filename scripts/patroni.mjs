/**
 * Unpacks Patroni into node_modules/.cache for the test that runs its client. Without it that test
 * is skipped, so a failure here only prints one line.
 */

import { existsSync, rmSync } from 'node:fs'
import { join } from 'node:path'
import { inPath, run } from './debian-programs.mjs'
import { ROOT, say } from './setup.mjs'

const FOLDER = join(ROOT, 'node_modules', '.cache', 'patroni')
/** Omits the dependencies that Patroni's etcd client never loads. */
const PACKAGES = [
  'patroni==4.1.5',
  'dnspython',
  'psutil',
  'psycopg',
  'psycopg-binary',
  'python-dateutil',
  'python-etcd',
  'pyyaml',
  'six',
  'typing_extensions',
  'urllib3',
]

/** Returns the folder for PYTHONPATH, or undefined when Patroni cannot be installed. */
export function ensurePatroni() {
  if (existsSync(join(FOLDER, 'patroni'))) return FOLDER
  const args = ['-m', 'pip', 'install', '--quiet', '--no-deps', '--no-compile', '--target', FOLDER]
  const problem = inPath('python3')
    ? run('python3', [...args, ...PACKAGES], ROOT)
    : 'there is no python3'
  if (problem === undefined) return FOLDER
  rmSync(FOLDER, { recursive: true, force: true })
  say(`no Patroni, so its test is skipped: ${problem}`)
  return undefined
}
