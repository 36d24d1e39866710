/** `watchConfig`: a folder of keys as an object that is always current. */

import { randomUUID } from 'node:crypto'
import { readFile, rename, rm, writeFile } from 'node:fs/promises'
import { setTimeout as elapse } from 'node:timers/promises'
import { isDeepStrictEqual } from 'node:util'
import { keyFromText } from '../../base/key.ts'
import { reasonOf } from '../../base/reason.ts'
import { optionsOfAddress } from '../address-options.ts'
import type { ClusterAddress } from '../cluster-address.ts'
import { EtcdClient } from '../etcd-client.ts'
import { isTemporary, retryPauseMs } from '../retry-policy.ts'
import { configValue } from './config-value.ts'
import { folderStates, type FolderState } from './folder-states.ts'

type Issue = {
  readonly message: string
  readonly path?: readonly (PropertyKey | { readonly key: PropertyKey })[] | undefined
}
type Validated<Value> =
  { readonly value: Value; readonly issues?: undefined } | { readonly issues: readonly Issue[] }

/** A Standard Schema, such as one of zod, valibot or ArkType. */
export interface ConfigSchema<Value> {
  readonly '~standard': {
    readonly validate: (value: unknown) => Validated<Value> | Promise<Validated<Value>>
  }
}

export interface ConfigOptions<Value> extends ClusterAddress {
  /** Checks and converts each state of the folder. If one fails, the last good value stays. */
  readonly schema?: ConfigSchema<Value> | undefined
  /** Keeps the last good state, so that the program can start while the cluster is down. */
  readonly cacheFile?: string | undefined
  /** Called once for each revision that changes the folder; not for the first value. */
  readonly onChange?: ((value: Value, previous: Value) => void) | undefined
  /** Called for a rejected state, and once for each outage. Defaults to a process warning. */
  readonly onProblem?: ((reason: string) => void) | undefined
}

export interface WatchedConfig<Value> {
  /** A change replaces the whole object, so one read of `value` is always consistent. */
  readonly value: Value
  /** The revision at which `value` was read. */
  readonly revision: number
  close(): Promise<void>
  [Symbol.asyncDispose](): Promise<void>
}

/** Without a cache file, the start keeps trying for this long, which outlasts an election. */
const START_MS = 7000

/**
 * Resolves with the first good value: the cluster's, or else that of the cache file. It then follows
 * the folder until it is closed, through any outage.
 */
export async function watchConfig<Value = Record<string, unknown>>(
  prefix: string,
  options: ConfigOptions<Value> = {},
): Promise<WatchedConfig<Value>> {
  const {
    schema,
    cacheFile,
    onChange,
    onProblem = (reason) => process.emitWarning(reason),
  } = options
  const folder = prefix === '' || prefix.endsWith('/') ? prefix : `${prefix}/`
  const client = new EtcdClient(optionsOfAddress(options))
  const stop = new AbortController()
  const report = (error: unknown): void => onProblem(`${folder}: ${reasonOf(error)}`)
  let current: (FolderState & { readonly value: Value }) | undefined
  let start: { resolve(): void; reject(error: unknown): void }
  const started = new Promise<void>((resolve, reject) => (start = { resolve, reject }))

  const adopt = async (state: FolderState, isCached = false): Promise<void> => {
    if (isDeepStrictEqual(state.entries, current?.entries)) return
    const [previous, value] = [current, await validated(state, schema)]
    if (cacheFile !== undefined && !isCached)
      await writeCache(cacheFile, folder, state).catch(report)
    current = { ...state, value }
    if (previous === undefined) start.resolve()
    else if (!stop.signal.aborted) onChange?.(value, previous.value)
  }
  /** Reports a failure. Before the first value it tries the cache, and else may fail the start. */
  const fail = async (error: unknown, isFinal: boolean, isNew = true): Promise<void> => {
    if (current === undefined && cacheFile !== undefined) {
      await readCache(cacheFile, folder)
        .then((state) => state && adopt(state, true))
        .catch(report)
    }
    if (current === undefined && isFinal) start.reject(error)
    else if (current !== undefined && isNew) report(error)
  }
  const follow = async (): Promise<void> => {
    const deadline = AbortSignal.timeout(START_MS)
    for (let failures = 0; !stop.signal.aborted;) {
      try {
        for await (const state of folderStates(client, keyFromText(folder), stop.signal)) {
          failures = 0
          await adopt(state).catch((error: unknown) => fail(error, true))
        }
      } catch (error) {
        if (stop.signal.aborted) return
        await fail(error, !isTemporary(error) || deadline.aborted, failures === 0)
      }
      const pauseMs = retryPauseMs(++failures, 1)
      await elapse(pauseMs, undefined, { signal: stop.signal }).catch(() => undefined)
    }
  }
  const following = follow()
  const close = async (): Promise<void> => {
    stop.abort()
    await client.close()
    await following
    // A call that was under way may have connected again.
    await client.close()
  }
  await started.catch(async (error: unknown) => {
    await close()
    throw error
  })
  return {
    get value() {
      return current?.value as Value
    },
    get revision() {
      return current?.revision ?? 0
    },
    close,
    [Symbol.asyncDispose]: close,
  }
}

async function validated<Value>(
  { entries, revision }: FolderState,
  schema?: ConfigSchema<Value>,
): Promise<Value> {
  const value = await configValue(entries)
  const result = (await schema?.['~standard'].validate(value)) ?? { value: value as Value }
  if (result.issues === undefined) return result.value
  const sentences = result.issues.map(({ message, path = [] }) => {
    const names = path.map((part) => String(typeof part === 'object' ? part.key : part))
    return [names.join('/'), message].filter(Boolean).join(': ')
  })
  throw new Error(`revision ${revision} is rejected: ${sentences.join('; ')}`)
}

/** Several processes may share the file, so each replaces it whole. The values may be secrets. */
async function writeCache(path: string, folder: string, state: FolderState): Promise<void> {
  const temporary = `${path}.${randomUUID()}`
  try {
    await writeFile(temporary, JSON.stringify({ folder, ...state }), { mode: 0o600, flush: true })
    await rename(temporary, path)
  } finally {
    await rm(temporary, { force: true })
  }
}

async function readCache(path: string, folder: string): Promise<FolderState | undefined> {
  try {
    const cached = JSON.parse(await readFile(path, 'utf8')) as FolderState & { folder: string }
    if (cached.folder === folder) return cached
    throw new Error(`it is for the folder ${cached.folder}`)
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code === 'ENOENT') return undefined
    throw new Error(`the cache file ${path} is ignored: ${reasonOf(error)}`, { cause: error })
  }
}
