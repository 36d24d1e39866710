/** Reads V8 CPU profiles (node --cpu-prof) and sums self time by function. */

import { readFileSync, readdirSync } from 'node:fs'
import path from 'node:path'
import { fixed, table } from './table.ts'

interface CallFrame {
  readonly functionName: string
  readonly url: string
  readonly lineNumber: number
}

interface ProfileNode {
  readonly id: number
  readonly callFrame: CallFrame
}

interface Profile {
  readonly nodes: readonly ProfileNode[]
  readonly samples: readonly number[]
  readonly timeDeltas: readonly number[]
}

const shownRows = 25

/** Returns self time by function and by origin, excluding idle time. */
function summarizeProfile(profile: Profile): string {
  const frameOf = new Map(profile.nodes.map((node) => [node.id, node.callFrame]))
  const byFunction = new Map<string, number>()
  const byPlace = new Map<string, number>()
  let busy = 0
  let idle = 0
  profile.samples.forEach((id, at) => {
    const frame = frameOf.get(id)
    const micros = profile.timeDeltas[at] ?? 0
    if (frame === undefined || frame.functionName === '(idle)') idle += micros
    else {
      busy += micros
      add(byFunction, functionLabel(frame), micros)
      add(byPlace, placeLabel(frame), micros)
    }
  })
  return [
    `busy ${fixed(busy / 1e6, 1)} s, idle ${fixed(idle / 1e6, 1)} s`,
    topTable('function', byFunction, busy),
    topTable('place', byPlace, busy),
  ].join('\n\n')
}

function add(sums: Map<string, number>, name: string, micros: number): void {
  sums.set(name, (sums.get(name) ?? 0) + micros)
}

function topTable(title: string, sums: ReadonlyMap<string, number>, busy: number): string {
  const rows = [...sums]
    .sort((a, b) => b[1] - a[1])
    .slice(0, shownRows)
    .map(([name, micros]) => [
      name,
      fixed(micros / 1000, 0),
      `${fixed((micros / busy) * 100, 1)} %`,
    ])
  return table([title, 'self ms', 'of busy'], rows, { names: 1 })
}

/** Prints every profile in a folder. The longest, which is the main thread's, comes first. */
export function printProfiles(folder: string): void {
  const files = readdirSync(folder).filter((file) => file.endsWith('.cpuprofile'))
  const profiles = files.map((file) => ({
    file,
    profile: JSON.parse(readFileSync(path.join(folder, file), 'utf8')) as Profile,
  }))
  profiles.sort((a, b) => b.profile.samples.length - a.profile.samples.length)
  for (const { file, profile } of profiles) {
    console.log(`\n${file}: ${summarizeProfile(profile)}`)
  }
}

function functionLabel(frame: CallFrame): string {
  const name = frame.functionName === '' ? '(anonymous)' : frame.functionName
  return frame.url === '' ? name : `${name} ${shortUrl(frame)}:${frame.lineNumber + 1}`
}

/** Returns a frame's origin: one of our folders, a package, a Node module, or a V8 label. */
function placeLabel(frame: CallFrame): string {
  if (frame.url === '') return frame.functionName.startsWith('(') ? frame.functionName : '(native)'
  const parts = shortUrl(frame).split('/')
  return parts.slice(0, parts.length > 2 || parts[0]!.startsWith('@') ? 2 : 1).join('/')
}

function shortUrl({ url }: CallFrame): string {
  return url.replace(/^.*\/(dist|node_modules)\//, '').replace(/^file:\/\//, '')
}
