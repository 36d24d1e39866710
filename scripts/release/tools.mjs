/** Helpers that the steps of a release share. */

import { spawn, spawnSync } from 'node:child_process'
import { once } from 'node:events'
import { createWriteStream, readFileSync } from 'node:fs'
import { basename, dirname, join } from 'node:path'
import { pipeline } from 'node:stream/promises'
import { createGzip } from 'node:zlib'
import { ROOT } from '../setup.mjs'

export const MANIFEST = readJson(join(ROOT, 'package.json'))

/** The builder's own etcd settings must not reach the programs that a release runs. */
export const ENVIRONMENT = Object.fromEntries(
  Object.entries(process.env).filter(([name]) => !/^ETCD(CTL)?_/.test(name)),
)

export function readJson(path) {
  return JSON.parse(readFileSync(path, 'utf8'))
}

/** Runs a program and returns its standard output. Throws with its error text when it fails. */
export function output(program, args, { env = {}, cwd = ROOT } = {}) {
  const { status, error, stdout, stderr } = spawnSync(program, args, {
    cwd,
    encoding: 'utf8',
    env: { ...ENVIRONMENT, ...env },
  })
  if (error !== undefined) throw new Error(`cannot run ${program}: ${error.code}`)
  if (status !== 0) throw new Error(`${program} failed: ${stderr.trim()}`)
  return stdout
}

/** Returns the commit's author and its time in seconds, or stand-ins outside a git checkout. */
export function lastCommit() {
  try {
    const [time, author] = output('git', ['log', '-1', '--format=%ct%n%an <%ae>']).split('\n')
    return { time: Number(time), author }
  } catch {
    return { time: Math.floor(Date.now() / 1000), author: 'Local build <root@localhost>' }
  }
}

/** Packs `folder` as a .tar.gz whose owners, modes and times do not depend on the builder. */
export async function writeArchive(folder, file, { quick, time }) {
  const neutral = ['--sort=name', '--owner=0', '--group=0', '--numeric-owner', `--mtime=@${time}`]
  const args = [...neutral, '--mode=u+w,go=rX', '-C', dirname(folder), '-cf', '-', basename(folder)]
  const tar = spawn('tar', args, { stdio: ['ignore', 'pipe', 'inherit'] })
  const gzip = createGzip({ level: quick ? 0 : 9, chunkSize: 1024 * 1024 })
  const [[code]] = await Promise.all([
    once(tar, 'exit'),
    pipeline(tar.stdout, gzip, createWriteStream(file)),
  ])
  if (code !== 0) throw new Error(`tar could not pack ${basename(folder)}`)
}
