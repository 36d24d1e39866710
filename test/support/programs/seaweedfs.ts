/** A real S3 server on loopback: SeaweedFS, with one bucket and one user. */

import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { devNull, tmpdir } from 'node:os'
import { join } from 'node:path'
import { CreateBucketCommand, PutObjectCommand, S3Client } from '@aws-sdk/client-s3'
import { vi } from 'vitest'
import { Child } from '../processes/child-process.ts'
import { freePort } from '../processes/free-port.ts'
import { findProgram, programOf } from './programs.ts'
import { until } from '../until.ts'

export const WEED = findProgram('weed')
export const BUCKET = 'backups'
export const KEYS = { accessKeyId: 'test-key', secretAccessKey: 'test-secret' }

type Variables = Readonly<Record<string, string>>

/**
 * Returns the variables that send every request of the AWS SDK to `endpoint`. They also blank the
 * developer's own settings, and keep the SDK from asking a cloud's metadata service.
 */
export function s3Environment(endpoint: string): Variables {
  const inherited = Object.keys(process.env).filter((name) => name.startsWith('AWS_'))
  return {
    ...Object.fromEntries(inherited.map((name) => [name, ''])),
    AWS_EC2_METADATA_DISABLED: 'true',
    AWS_CONFIG_FILE: devNull,
    AWS_SHARED_CREDENTIALS_FILE: devNull,
    AWS_ENDPOINT_URL: endpoint,
    AWS_ACCESS_KEY_ID: KEYS.accessKeyId,
    AWS_SECRET_ACCESS_KEY: KEYS.secretAccessKey,
  }
}

/** Sets `s3Environment` in this process until the test ends. */
export function stubS3Environment(endpoint: string, changes: Variables = {}): void {
  for (const [name, value] of Object.entries({ ...s3Environment(endpoint), ...changes })) {
    vi.stubEnv(name, value === '' ? undefined : value)
  }
}

export class SeaweedFs {
  readonly endpoint: string
  /** For looking at the bucket without the code under test. */
  readonly client: S3Client
  readonly #child: Child
  readonly #folder: string

  private constructor(endpoint: string, child: Child, folder: string) {
    this.endpoint = endpoint
    this.#child = child
    this.#folder = folder
    process.env['AWS_SDK_JS_NODE_VERSION_SUPPORT_WARNING_DISABLED'] = 'true'
    this.client = new S3Client({
      ...{ endpoint, region: 'us-east-1', forcePathStyle: true },
      ...{ credentials: KEYS, defaultsMode: 'standard', maxAttempts: 1 },
    })
  }

  /** Takes several seconds, so share the server between the tests of a file. */
  static async start(): Promise<SeaweedFs> {
    const folder = mkdtempSync(join(tmpdir(), 'quorate-weed-'))
    const credentials = [{ accessKey: KEYS.accessKeyId, secretKey: KEYS.secretAccessKey }]
    const identities = [{ name: 'test', credentials, actions: ['Admin', 'Read', 'Write', 'List'] }]
    writeFileSync(join(folder, 's3.json'), JSON.stringify({ identities }))
    const port = await freePort()
    const flags = [`-s3.port=${port}`, `-s3.port.grpc=${await freePort()}`]
    for (const part of ['master', 'volume', 'filer']) {
      flags.push(`-${part}.port=${await freePort()}`, `-${part}.port.grpc=${await freePort()}`)
    }
    flags.push(
      ...['-ip=127.0.0.1', '-ip.bind=127.0.0.1', '-master.telemetry=false', '-master.peers=none'],
      ...['-dir=.', '-master.volumeSizeLimitMB=1024', '-volume.max=16', '-volume.minFreeSpace=0'],
      ...['-s3', '-s3.config=s3.json', '-s3.port.iceberg=0'],
      ...['-s3.localSocket=s3.sock', '-filer.localSocket=filer.sock'],
    )
    // SeaweedFS would make a user from these.
    const env = { AWS_ACCESS_KEY_ID: '', AWS_SECRET_ACCESS_KEY: '' }
    const child = new Child(programOf(WEED).path, ['server', ...flags], { cwd: folder, env })
    const server = new SeaweedFs(`http://127.0.0.1:${port}`, child, folder)
    try {
      const { client } = server
      await until('a bucket', () => client.send(new CreateBucketCommand({ Bucket: BUCKET })))
      const object = { Bucket: BUCKET, Key: 'ready/file', Body: Buffer.alloc(10_000) }
      await until('a volume', () => client.send(new PutObjectCommand(object)))
      return server
    } catch (error) {
      await server.stop()
      throw new Error(`SeaweedFS did not start\n${child.tail()}`, { cause: error })
    }
  }

  async stop(): Promise<void> {
    this.client.destroy()
    await this.#child.kill9()
    rmSync(this.#folder, { recursive: true, force: true })
  }
}
