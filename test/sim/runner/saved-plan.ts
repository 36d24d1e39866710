/** Saves a failing schedule to a file, and loads it to run it again. */

import { mkdirSync, readFileSync, writeFileSync } from 'node:fs'
import path from 'node:path'
import type { Plan } from '../plan.ts'

export interface SavedPlan {
  /** A human-readable description of the failure. */
  readonly what: string
  readonly traceHash?: string
  readonly plan: Plan
}

export function savePlan(folder: string, name: string, saved: SavedPlan): string {
  mkdirSync(folder, { recursive: true })
  const file = path.join(folder, `${name}.json`)
  writeFileSync(file, `${JSON.stringify(saved, undefined, 1)}\n`)
  return file
}

/** Accepts a saved plan or a bare plan, and throws on anything else. */
export function loadPlan(file: string): SavedPlan {
  const value = JSON.parse(readFileSync(file, 'utf8')) as SavedPlan | Plan
  const saved = 'plan' in value ? value : { what: path.basename(file, '.json'), plan: value }
  const { plan } = saved
  const isPlan = typeof plan.seed === 'number' && Array.isArray(plan.faults)
  if (!isPlan || !Array.isArray(plan.clients)) throw new Error(`${file} holds no schedule`)
  return saved
}
