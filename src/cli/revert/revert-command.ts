/** `quorate revert`: shows the difference to an earlier state, asks, and writes that state again. */

import type { Key } from '../../base/key.ts'
import { reasonOf } from '../../base/reason.ts'
import type { KeyPages, WireRange } from '../../client/key-pages.ts'
import { differencesOf } from '../../client/revert/differences.ts'
import { isTransient, RemoteKeys } from '../../client/revert/remote-keys.ts'
import { previewOf, revert, type Outcome, type Preview } from '../../client/revert/revert.ts'
import { errorText } from '../../server/errors.ts'
import { withInterruption } from '../actions/interruption.ts'
import { rangeOf } from '../actions/request.ts'
import type { Invocation } from '../command-spec.ts'
import { grouped, keysText, print } from '../output.ts'
import { Progress } from '../progress.ts'
import { keyOfText } from '../raw-text.ts'
import { UsageError } from '../usage-error.ts'
import { pastOf, type Past, type PastFlags } from './past.ts'
import { keyText, listLines, previewLines, shellWord } from './revert-text.ts'

interface RevertFlags extends PastFlags {
  readonly prefix?: boolean
  readonly dryRun?: boolean
  readonly yes?: boolean
}

type RevertInvocation = Invocation<readonly [key: string], RevertFlags>

/** A revert as the user has reviewed it. */
interface Plan {
  readonly range: WireRange
  readonly past: Past
  /** The revision that the preview compared with. Keys that change after it are left. */
  readonly base: number
  readonly total: number
}

/** The most keys that one list names. */
const SHOWN = 20
const EXIT_KEYS_LEFT = 3

export async function revertKeys(invocation: RevertInvocation): Promise<number> {
  const { args, flags, client } = invocation
  const range = rangeOf(args, flags)
  if (range.key === '') throw new UsageError('the key is empty; add --prefix to revert all keys')
  try {
    const past = await pastOf(client, range, flags)
    const plan = await review(invocation, range, past)
    if (plan.total === 0 || flags.dryRun) return 0
    if (!flags.yes) await confirm(invocation, plan.total)
    return await run(invocation, plan)
  } catch (error) {
    throw explained(error, flags)
  }
}

async function review(invocation: RevertInvocation, range: WireRange, past: Past): Promise<Plan> {
  const { args, flags, client } = invocation
  const keys = new RemoteKeys(client)
  const { header, count } = await keys.range({ ...range, countOnly: true })
  const base = header?.revision ?? 0
  const preview = await new Progress().during((progress) => {
    async function* counted(pages: KeyPages): KeyPages {
      for await (const page of pages) {
        progress.add('comparing', page.length, past.count + count, 'keys')
        yield page
      }
    }
    const states = { past: counted(past.pages(keys)), base: counted(keys.pages(range, base)) }
    return previewOf(differencesOf(states), SHOWN)
  })
  const { restore, change, delete: deleted } = preview.counts
  const total = restore + change + deleted
  const key = keyText(keyOfText(args[0]))
  const subject = !flags.prefix ? key : args[0] === '' ? 'all keys' : `the keys below ${key}`
  const target = `revision ${past.revision}${flags.from === undefined ? '' : ' of the backup'}`
  if (total > 0) print([`Taking ${subject} back to ${target}:`, ...previewLines(preview)])
  else if (past.count + count > 0 || flags.prefix) print([`Nothing to revert since ${target}.`])
  else print([`${key} exists neither now nor at ${target}. For a folder, add --prefix.`])
  print(leasedLines(preview))
  return { range, past, base, total }
}

function leasedLines({ counts, samples }: Preview): string[] {
  const keys = samples.filter(({ kind }) => kind === 'leased').map(({ key }) => key)
  return listLines(
    `Leaving ${keysText(counts.leased)} with a lease, then or now`,
    counts.leased,
    keys.slice(0, 3),
  )
}

async function confirm({ input }: RevertInvocation, total: number): Promise<void> {
  if (!process.stdin.isTTY) {
    throw new UsageError('nothing was changed; without a terminal, confirm with --yes')
  }
  // Standard output may be redirected.
  process.stderr.write(`Revert ${keysText(total)}? [y/N] `)
  if (!/^y(es)?$/i.test((await input.line()).trim())) throw new Error('nothing was changed')
}

async function run(invocation: RevertInvocation, plan: Plan): Promise<number> {
  const { range, past, base, total } = plan
  const stop = new AbortController()
  const keys = new RemoteKeys(invocation.client, stop.signal)
  const start = (await keys.range({ key: range.key, countOnly: true })).header?.revision ?? 0
  const pages = differencesOf({
    past: past.pages(keys),
    base: keys.pages(range, base),
    now: start === base ? undefined : keys.pages(range, start),
  })
  const tally = new Tally()
  const undo = `To undo this: ${commandLine(invocation, start)}`
  try {
    await withInterruption((interrupted) => {
      void interrupted.then(() => stop.abort(new Error('interrupted')))
      return new Progress().during((progress) => {
        const onOutcome = (key: Key, outcome: Outcome): void => {
          tally.add(key, outcome)
          if (outcome !== 'leased') progress.add('reverting', 1, total, 'keys')
        }
        return revert(pages, keys, { onOutcome })
      })
    })
  } catch (error) {
    const isInDoubt = isTransient(error) || stop.signal.aborted
    print(tally.leftLines())
    if (isInDoubt || tally.reverted > 0) print([undo])
    if (isInDoubt)
      print([`To finish: ${commandLine(invocation, past.revision, invocation.flags.from)}`])
    const done = `${isInDoubt ? 'at least ' : ''}${grouped(tally.reverted)} of ${keysText(total)}`
    throw new Error(
      `stopped after reverting ${done}: ${reasonOf(explained(error, invocation.flags))}`,
    )
  }
  const left = tally.leftLines()
  print([`Reverted ${keysText(tally.reverted)}.`, ...left, ...(tally.reverted > 0 ? [undo] : [])])
  return left.length > 0 ? EXIT_KEYS_LEFT : 0
}

/** Counts outcomes, and remembers the first keys that were left. */
class Tally {
  readonly #counts = { reverted: 0, conflict: 0, 'too-large': 0, leased: 0 }
  readonly #keys: Readonly<Partial<Record<Outcome, Key[]>>> = { conflict: [], 'too-large': [] }

  get reverted(): number {
    return this.#counts.reverted
  }

  add(key: Key, outcome: Outcome): void {
    if (++this.#counts[outcome] <= SHOWN) this.#keys[outcome]?.push(key)
  }

  leftLines(): string[] {
    const lines = (outcome: Outcome, reason: string): string[] => {
      const [count, keys = []] = [this.#counts[outcome], this.#keys[outcome]]
      return listLines(`Left ${keysText(count)} ${reason}`, count, keys.toSorted())
    }
    return [
      ...lines('conflict', 'that somebody changed in the meantime'),
      ...lines('too-large', 'too large for a guarded write under --max-request-bytes'),
    ]
  }
}

/** Repeats --endpoints, or the command would go to another cluster. It never repeats a password. */
function commandLine(invocation: RevertInvocation, revision: number, from?: string): string {
  const { args, flags, command, options } = invocation
  const isGiven = (name: string): boolean => command.getOptionValueSource(name) === 'cli'
  const words = [
    ...(flags.prefix ? ['--prefix'] : []),
    ...['--rev', String(revision)],
    ...(from === undefined ? [] : ['--from', from]),
    ...(from && flags.clusterId ? ['--cluster-id', flags.clusterId] : []),
    ...(from && flags.s3Endpoint ? ['--s3-endpoint', flags.s3Endpoint] : []),
    ...(isGiven('endpoints') || isGiven('discoverySrv')
      ? ['--endpoints', options.endpoints.join()]
      : []),
    ...['cacert', 'cert', 'key'].flatMap((name) => {
      return isGiven(name) ? [`--${name}`, String(command.getOptionValue(name))] : []
    }),
    ...(isGiven('user') && options.user ? ['--user', options.user.name] : []),
  ]
  const [key] = args
  const all = key.startsWith('-') ? [...words, '--', key] : [key, ...words]
  return `quorate revert ${all.map(shellWord).join(' ')}`
}

function explained(error: unknown, { from }: PastFlags): unknown {
  const reason = reasonOf(error)
  if (reason === errorText('future')) return new Error('the cluster has not reached that revision')
  if (reason !== errorText('compacted')) return error
  if (from !== undefined)
    return new Error('the history was compacted in the meantime; run the command again')
  return new Error('the history of that revision has been compacted; use --from with a backup')
}
