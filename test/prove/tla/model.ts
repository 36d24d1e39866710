/** Searches all states of specs/QuorateModel.tla, within several bounds and with wrong rules. */

import { join } from 'node:path'
import type { Options, Result } from '../proof.ts'
import { isComplete, runTlc } from './tlc.ts'

const MODULE = 'QuorateModel'

/** The constants of the model. */
interface Bounds {
  readonly StartTerm: number
  readonly MaxTerm: number
  readonly MaxCampaigns: number
  readonly MaxCrashes: number
  readonly Omitted: readonly string[]
}

/** One search with everything at once would be far too large, so each has its own focus. */
const SEARCHES = {
  'two candidates in one term': {
    StartTerm: 0,
    MaxTerm: 1,
    MaxCampaigns: 2,
    MaxCrashes: 1,
    Omitted: ['Heartbeat', 'Refuse', 'Snapshot'],
  },
  'two leaders with different logs': {
    StartTerm: 2,
    MaxTerm: 2,
    MaxCampaigns: 0,
    MaxCrashes: 1,
    Omitted: [],
  },
  'an election and a crash during replication': {
    StartTerm: 1,
    MaxTerm: 2,
    MaxCampaigns: 1,
    MaxCrashes: 1,
    Omitted: ['Follow', 'Heartbeat', 'Refuse', 'Snapshot'],
  },
  'an election and refusals during replication': {
    StartTerm: 1,
    MaxTerm: 2,
    MaxCampaigns: 1,
    MaxCrashes: 0,
    Omitted: ['Follow', 'Heartbeat', 'Snapshot'],
  },
} as const satisfies Record<string, Bounds>

/** Each replaces one of our definitions, and must violate an invariant. */
const CONTROLS = [
  {
    name: "control: a refusal's commit index is believed without its term",
    bounds: SEARCHES['two leaders with different logs'],
    replacement: 'HasCommittedEntry <- HasAnyEntry',
    invariant: 'LogInv',
  },
  {
    name: "control: a leader's exit frees the vote",
    bounds: SEARCHES['two candidates in one term'],
    replacement: 'ForgetLeader <- ForgetVoteToo',
    invariant: 'MoreThanOneLeaderInv',
  },
  {
    name: 'control: a candidate leads before its own vote is durable',
    bounds: SEARCHES['two candidates in one term'],
    replacement: 'MayLead <- Always',
    invariant: 'LogMatchingInv',
  },
  {
    name: 'control: promises leave before they are durable',
    bounds: SEARCHES['two leaders with different logs'],
    replacement: 'MayLeave <- Always',
    invariant: 'CommittedOnMajorityInv',
  },
]

const INVARIANTS = [
  'LogInv',
  'MoreThanOneLeaderInv',
  'ElectionSafetyInv',
  'LogMatchingInv',
  'QuorumLogInv',
  'MoreUpToDateCorrectInv',
  'LeaderCompletenessInv',
  'CommittedOnMajorityInv',
]

/** The actions of specs/Quorate.tla. */
const ACTIONS = [
  ...['BeginWrite', 'FinishWrite', 'Release', 'Lead', 'Crash'],
  ...['Follow', 'Deliver', 'ForgetLeader', 'Refuse', 'LearnCommit'],
  ...['Install', 'Acknowledge', 'FirstCommit', 'ForgetChange'],
]

export async function* checkModel({ only, folder }: Options): AsyncIterable<Result> {
  const folderOf = (name: string): string => join(folder, name.replaceAll(/\W+/g, '-'))
  const taken = new Set<string>()
  for (const [name, bounds] of Object.entries(SEARCHES)) {
    if (only?.test(name) === false) continue
    const settings = settingsOf(bounds, '', INVARIANTS)
    const output = await runTlc({ module: MODULE, folder: folderOf(name), settings })
    const actions = ACTIONS.filter((action) => output.includes(`<<"taken", "${action}">>`))
    for (const action of actions) taken.add(action)
    const detail = `${textOf(bounds)}; ${outcomeOf(output)}; takes ${actions.join(', ')}`
    yield { name, verdict: isComplete(output) ? 'passed' : 'failed', detail }
  }
  if (only === undefined) {
    const missing = ACTIONS.filter((action) => !taken.has(action)).join(', ')
    const name = 'every action of ours changes some state'
    yield missing === ''
      ? { name, verdict: 'passed' }
      : { name, verdict: 'failed', detail: `never taken: ${missing}` }
  }
  for (const { name, bounds, replacement, invariant } of CONTROLS) {
    if (only?.test(name) === false) continue
    const settings = settingsOf(bounds, replacement, [invariant])
    const output = await runTlc({ module: MODULE, folder: folderOf(name), settings, isShort: true })
    const isViolated = output.includes(`Error: Invariant ${invariant} is violated.`)
    yield { name, verdict: isViolated ? 'passed' : 'failed', detail: outcomeOf(output) }
  }
}

function textOf({ Omitted, ...numbers }: Bounds): string {
  const omitted = Omitted.map((name) => `"${name}"`).join(', ')
  const others = Object.entries(numbers).map(([name, value]) => `${name}=${value}`)
  return `${others.join(' ')} Omitted={${omitted}}`
}

function settingsOf(bounds: Bounds, replacement: string, invariants: readonly string[]): string {
  return `CONSTANTS ${textOf(bounds)} ${replacement}\nINVARIANTS ${invariants.join(' ')}`
}

/** Returns TLC's first error, or else the size of the search. */
function outcomeOf(output: string): string {
  const error = /^Error: (.*)/m.exec(output)
  const size = /^\d+ states generated, (\d+ distinct states)/m.exec(output)
  return (error ?? size)?.[1] ?? 'TLC did not finish'
}
