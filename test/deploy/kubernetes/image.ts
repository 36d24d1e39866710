/**
 * Builds a checkout's Dockerfile with buildah, and caches the result. In place of the base image,
 * it uses the Node that runs the tests, and a few of this machine's programs.
 */

import { execFileSync } from 'node:child_process'
import { createHash } from 'node:crypto'
import fs from 'node:fs'
import { dirname, join } from 'node:path'
import { Child } from '../../support/processes/child-process.ts'
import { CACHE } from '../../support/programs/cache.ts'
import { findProgram, programOf } from '../../support/programs/programs.ts'
import { outputOf } from './sandbox.ts'

export interface Image {
  readonly root: string
  readonly Entrypoint: readonly string[]
  readonly Env: readonly string[]
  readonly WorkingDir: string
}

const IMAGES = join(CACHE, 'images')
const KEPT_MS = 24 * 60 * 60 * 1000
const DOCKERFILE = 'deploy/docker/Dockerfile'
const PROGRAMS =
  'sh env install chown ln rm mv readlink sleep touch grep stat setpriv printenv cat'.split(' ')
/** Native modules still ask for these parts of glibc. */
const LIBRARIES = ['libpthread.so.0', 'libdl.so.2', 'librt.so.1']

const text = (program: string, ...args: string[]) => String(execFileSync(program, args)).trim()
const pathOf = (name: string) => fs.realpathSync(programOf(findProgram(name)).path)

export async function builtImage(checkout: string): Promise<Image> {
  if (process.execPath.startsWith('/tmp/'))
    throw new Error(
      'Node keeps its path in the image, and pods mount over /tmp; move Node elsewhere',
    )
  const folder = join(IMAGES, hashOfInputs(checkout))
  if (!fs.existsSync(folder)) {
    fs.mkdirSync(IMAGES, { recursive: true })
    removeUnused()
    const work = fs.mkdtempSync(`${folder}.part-`)
    try {
      const built = await build(checkout, work)
      if (!fs.existsSync(folder)) fs.renameSync(built, folder)
    } finally {
      fs.rmSync(work, { recursive: true })
    }
  }
  fs.utimesSync(folder, new Date(), new Date())
  const { config } = JSON.parse(fs.readFileSync(join(folder, 'image.json'), 'utf8')).Docker
  return { ...config, root: join(folder, 'root') }
}

function hashOfInputs(checkout: string): string {
  const kept =
    fs.readFileSync(join(checkout, `${DOCKERFILE}.dockerignore`), 'utf8').match(/(?<=^!).*/gm) ?? []
  const names = text('git', '-C', checkout, 'ls-files', '--cached', '--others', DOCKERFILE, ...kept)
  const hash = createHash('sha256')
    .update(process.version)
    .update(fs.readFileSync(new URL(import.meta.url)))
  for (const path of names.split('\n').map((name) => join(checkout, name))) {
    if (fs.existsSync(path)) hash.update(fs.readFileSync(path))
  }
  return hash.update(names).digest('hex').slice(0, 16)
}

function removeUnused(): void {
  for (const path of fs.readdirSync(IMAGES).map((name) => join(IMAGES, name))) {
    if (Date.now() - fs.statSync(path).mtimeMs > KEPT_MS) fs.rmSync(path, { recursive: true })
  }
}

async function build(checkout: string, work: string): Promise<string> {
  const storage = [`--root=${work}/store`, `--runroot=${work}/run`, '--storage-driver=vfs']
  const options = { cwd: checkout, env: { TMPDIR: work } }
  const buildah = async (...args: string[]) =>
    (
      await outputOf(new Child('unshare', ['--mount', 'buildah', ...storage, ...args], options))
    ).trim()

  const base = await buildah('from', 'scratch')
  fillBase(await buildah('mount', base))
  await buildah('config', '--env=PATH=/usr/local/bin:/usr/bin', base)
  await buildah('commit', base, 'base')
  const [from] = /(?<=^FROM )\S+/m.exec(fs.readFileSync(join(checkout, DOCKERFILE), 'utf8')) ?? []
  await buildah('tag', 'base', `docker.io/library/${from}`)
  await buildah(
    ...['build', '--isolation=chroot', '--format=docker', '--pull-never', '--tag=built'],
    ...[`--file=${DOCKERFILE}`, `--ignorefile=${DOCKERFILE}.dockerignore`],
    ...[`--volume=${text('npm', 'config', 'get', 'cache')}:/root/.npm`, '.'],
  )
  const result = join(work, 'result')
  fs.mkdirSync(result)
  fs.writeFileSync(join(result, 'image.json'), await buildah('inspect', '--type=image', 'built'))
  const container = await buildah('from', '--pull-never', 'localhost/built')
  fs.renameSync(await buildah('mount', container), join(result, 'root'))
  return result
}

function fillBase(root: string): void {
  const copy = (from: string, to = from) =>
    fs.cpSync(fs.realpathSync(from), join(root, to), { recursive: true })
  const write = (path: string, ...lines: string[]) =>
    fs.writeFileSync(join(root, path), `${lines.join('\n')}\n`)
  for (const folder of ['usr/local/bin', 'etc', 'root', 'tmp'])
    fs.mkdirSync(join(root, folder), { recursive: true })

  for (const name of PROGRAMS) copy(pathOf(name), `/usr/bin/${name}`)
  fs.symlinkSync('usr/bin', join(root, 'bin'))
  // Node may look for its libraries beside itself, so it keeps its path.
  copy(process.execPath)
  if (process.execPath !== '/usr/local/bin/node')
    fs.symlinkSync(process.execPath, join(root, 'usr/local/bin/node'))
  for (const path of new Set(
    text('ldd', process.execPath, ...PROGRAMS.map(pathOf)).match(/\/\S+(?= \(0x)/g),
  )) {
    copy(path)
    if (path.endsWith('/libc.so.6')) for (const name of LIBRARIES) copy(join(dirname(path), name))
  }
  copy(join(pathOf('npm'), '../..'), '/usr/local/npm')
  fs.symlinkSync('../npm/bin/npm-cli.js', join(root, 'usr/local/bin/npm'))

  copy('/etc/ssl/certs/ca-certificates.crt', '/root/authorities.pem')
  const registry = text('npm', 'config', 'get', 'registry')
  write(
    'root/.npmrc',
    `registry=${registry}`,
    'prefer-offline=true',
    'cafile=/root/authorities.pem',
  )
  write('etc/passwd', 'root:x:0:0::/root:/bin/sh', 'node:x:1000:1000::/home/node:/bin/sh')
  write('etc/group', 'root:x:0:', 'node:x:1000:')
  write('etc/nsswitch.conf', 'hosts: files dns')
}
