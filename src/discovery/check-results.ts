/** The stored result of an instance's health check. */

import type { InstanceFields } from './service-instance.ts'

export interface CheckResult {
  readonly status: 'passing' | 'critical'
  readonly output: string
  /** When the status last changed, as `2026-01-31T12:00:00.000Z`. */
  readonly since: string
}

/** Repeats the fields that lists show, because a failing instance has no entry. */
export function valueOfCheck(
  { host, port, tags, meta }: InstanceFields,
  check: CheckResult,
): Buffer {
  return Buffer.from(JSON.stringify({ host, port, tags, meta, check }))
}

/** Returns undefined if the value is not a check result. */
export function readCheck(value: Uint8Array): CheckResult | undefined {
  try {
    const { check } = JSON.parse(Buffer.from(value).toString()) as { readonly check?: CheckResult }
    const { status, output, since } = check ?? {}
    const isStatus = status === 'passing' || status === 'critical'
    if (!isStatus || typeof output !== 'string' || typeof since !== 'string') return undefined
    return { status, output, since }
  } catch {
    return undefined
  }
}
