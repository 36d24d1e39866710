/** Reads the rows of the key tables, and keeps them current. */

import { computed, useSignal, type ReadonlySignal } from '@preact/signals'
import type { FolderRequest, FolderResponse, KeyDetails } from '../../api-types.ts'
import { fromBase64, toBase64, type Bytes } from '../bytes.ts'
import { member } from '../cluster-state.ts'
import { useLoaded } from '../loaded.ts'
import { ask } from '../server.ts'
import { revertCount } from '../undo/undo-button.tsx'
import { lastChange } from './writes.ts'

/** A folder has a count, and a key has details. */
export interface Row {
  readonly key: Bytes
  readonly count?: number | undefined
  readonly details?: KeyDetails | undefined
}

/** Changes at most once per poll, however busy the store is. */
export const storeRevision = computed(() => member.value?.revision ?? 0)

export function askFolder(request: FolderRequest): Promise<FolderResponse> {
  return ask<FolderResponse>('api/folder', request)
}

export function rowsOf({ entries }: FolderResponse): Row[] {
  return entries.map((entry) => ({ ...entry, key: fromBase64(entry.key) }))
}

/** Returns undefined if the key does not exist. */
export async function readDetails(key: Bytes): Promise<KeyDetails | undefined> {
  const [first] = rowsOf(await askFolder({ prefix: toBase64(key), limit: 1, withDetails: true }))
  return first?.key === key ? first.details : undefined
}

/**
 * Calls `load` on mount, when `version` changes, and after the user's own changes. A load that is
 * running finishes first, so slow responses still arrive. Returns the last failure.
 */
export function useRefreshed(load: () => Promise<void>, version: number): ReadonlySignal<unknown> {
  const error = useSignal<unknown>(undefined)
  const wanted = [version, lastChange.value, revertCount.value]
  const running = useSignal<readonly unknown[] | undefined>(undefined)
  const run = (): Promise<void> => {
    running.value = wanted
    return load().finally(() => (running.value = undefined))
  }
  useLoaded(run, error, running.value ?? wanted)
  return error
}
