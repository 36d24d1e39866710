/** `export`, `diff` and `apply`: a folder of keys, and the file or the folder that it should equal. */

import { keysText } from '../../base/amounts.ts'
import type { Key } from '../../base/key.ts'
import { UsageError } from '../../base/usage-error.ts'
import type { KeyPages } from '../../client/key-pages.ts'
import { differencesOf, type States } from '../../client/revert/differences.ts'
import { RemoteKeys } from '../../client/revert/remote-keys.ts'
import type { KeyValue } from '../../codec/mvccpb.ts'
import { visible } from '../../config/texts.ts'
import type { Bytes } from '../../transfer/byte-text.ts'
import { FileError, FileKeys, type FileEntry } from '../../transfer/file-keys.ts'
import { OutsideError, placeKeys, type PlacedKeys } from '../../transfer/formats.ts'
import { rangeOf } from '../actions/request.ts'
import type { Invocation } from '../command-spec.ts'
import { print, warn } from '../output.ts'
import { Progress } from '../progress.ts'
import { keyOfText } from '../raw-text.ts'
import { keyText, listLines, previewLines } from '../revert/revert-text.ts'
import {
  confirm,
  EXIT_KEYS_LEFT,
  revertLine,
  review,
  writeReviewed,
  type Goal,
  type Review,
} from '../revert/reviewed-write.ts'
import { SHOWN } from '../revert/tally.ts'
import type { DiffFlags } from '../revert/value-diff.ts'
import { readLocal, writeLocal, type LocalFormat } from './local-files.ts'

interface FileFlags extends DiffFlags {
  readonly format?: LocalFormat
  readonly output?: string
  readonly fromPrefix?: string
  readonly prune?: boolean
  readonly force?: boolean
  readonly dryRun?: boolean
  readonly yes?: boolean
}

type FileInvocation = Invocation<readonly [folder: string, file?: string], FileFlags>

interface FolderGoal extends Goal {
  /** The keys that the goal names, but that belong to a lease now. A comparison fills it. */
  readonly blocked: ReadonlySet<Key>
}

const PAGE_KEYS = 1000
/** A revision, a version and a lease mean nothing in a file. */
const UNWRITTEN = { createRevision: 0, modRevision: 0, version: 0, lease: 0n }

export async function exportFolder(invocation: FileInvocation): Promise<void> {
  const { args, flags } = invocation
  const keys = await readFolder(invocation, folderOf(args[0]))
  await inFile(flags.output, () => writeLocal(keys.entries, flags.output, flags.format))
}

export async function diffFolder(invocation: FileInvocation): Promise<number> {
  const goal = await goalOf(invocation, true)
  const reviewed = await review(invocation, goal, Infinity)
  const code = reviewed.total + goal.blocked.size > 0 ? 1 : 0
  // A reader that stops early, as `| head` does, must not make the two look equal.
  if (code !== 0) process.stdout.prependOnceListener('error', () => process.exit(code))
  printReview(invocation, goal, reviewed)
  checkSchemas(reviewed)
  if (reviewed.refused.skipped > 0) {
    throw new Error(`the server would refuse ${keysText(reviewed.refused.skipped)} as too large`)
  }
  return code
}

export async function applyToFolder(invocation: FileInvocation): Promise<number> {
  const { args, flags } = invocation
  const folder = folderOf(args[0])
  if (args[1] === '-' && !flags.yes && !flags.dryRun) {
    throw new UsageError('the file takes standard input, so confirm with --yes')
  }
  const goal = await goalOf(invocation, flags.prune === true)
  const reviewed = await review(invocation, goal)
  const { counts, keyCount, total, refused } = reviewed
  printReview(invocation, goal, reviewed)
  checkSchemas(reviewed)
  const before = keyCount - counts.leased
  if (counts.delete - counts.restore > before / 2 && !flags.force) {
    const loss = `this would delete ${counts.delete} of the folder's ${keysText(before)}`
    throw new Error(`nothing was changed: ${loss}; if the source is complete, add --force`)
  }
  if (flags.dryRun) return refused.skipped > 0 ? EXIT_KEYS_LEFT : 0
  const left = goal.blocked.size > 0 ? EXIT_KEYS_LEFT : 0
  if (total === 0) return left
  if (!flags.yes) await confirm(invocation, `Write ${keysText(total - refused.skipped)}?`)
  const code = await writeReviewed(invocation, goal, reviewed, {
    doing: 'writing',
    done: 'Wrote',
    undo: (revision) => revertLine(invocation, folder, ['--prefix', '--rev', String(revision)]),
    finish: 'run this command again',
    explain: (error) => error,
  })
  return code || left
}

/** Adds the final slash, so that `/config/shop` never reaches `/config/shop2`. */
function folderOf(prefix: string): string {
  return prefix === '' || prefix.endsWith('/') ? prefix : `${prefix}/`
}

function bytesOf(text: string): Bytes {
  return keyOfText(text) as string as Bytes
}

/** Reads a folder at one revision, by the names below it. */
async function readFolder({ client }: FileInvocation, folder: string): Promise<FileKeys> {
  const range = rangeOf([folder], { prefix: true })
  const remote = new RemoteKeys(client)
  const { header, count } = await remote.range({ ...range, countOnly: true })
  const [keys, { length }] = [new FileKeys(), bytesOf(folder)]
  let leased = 0
  await new Progress().during(async (progress) => {
    for await (const page of remote.pages(range, header?.revision ?? 0)) {
      progress.add('reading', page.length, count, 'keys')
      for (const { key, value, lease } of page) {
        if (lease !== 0n) leased++
        else keys.add(key.slice(length) as Bytes, Buffer.from(value).toString('latin1') as Bytes)
      }
    }
  })
  if (leased > 0) warn(`skipping ${keysText(leased)} with a lease`)
  if (count === 0) warn(`there are no keys below ${keyText(keyOfText(folder))}`)
  return keys
}

async function sourceOf(invocation: FileInvocation): Promise<PlacedKeys> {
  const { args, flags } = invocation
  const [folder, path] = [bytesOf(folderOf(args[0])), args[1]]
  const source = flags.fromPrefix === undefined ? undefined : folderOf(flags.fromPrefix)
  if (path === undefined) {
    if (source === undefined) throw new UsageError('name a file, or a folder with --from-prefix')
    return placeKeys(await readFolder(invocation, source), folder)
  }
  return inFile(path, async () => {
    const keys = await readLocal(path, flags.format)
    const placed = placeKeys(keys, folder, source === undefined ? source : bytesOf(source))
    const { entries, outside } = placed
    const leased = keys.leased.slice(0, 3) as string[] as Key[]
    listLines(
      `skipping ${keysText(keys.leased.length)} of leases or locks`,
      keys.leased.length,
      leased,
    ).forEach(warn)
    if (outside > 0) warn(`skipping ${keysText(outside)} outside --from-prefix`)
    if (entries.length === 0) warn(`${path} has no keys`)
    return placed
  })
}

async function goalOf(invocation: FileInvocation, prunes: boolean): Promise<FolderGoal> {
  const { entries, skipped } = await sourceOf(invocation)
  const isPruned = (key: Key): boolean => prunes && !skipped.has(key as string as Bytes)
  const recordOf = ({ key, value }: FileEntry): KeyValue => ({
    ...UNWRITTEN,
    key: key as string as Key,
    value: Buffer.from(value, 'latin1'),
  })
  const blocked = new Set<Key>()
  return {
    range: rangeOf([folderOf(invocation.args[0])], { prefix: true }),
    count: entries.length,
    blocked,
    async *pages(): KeyPages {
      for (let at = 0; at < entries.length; at += PAGE_KEYS) {
        yield entries.slice(at, at + PAGE_KEYS).map(recordOf)
      }
    },
    async *compare(states: States) {
      for await (const page of differencesOf(states)) {
        for (const { kind, key, past } of page) {
          if (past && kind === 'leased') blocked.add(key)
        }
        yield page.filter(({ kind, key, past }) => past || kind === 'leased' || isPruned(key))
      }
    },
  }
}

/** The server would refuse a bad value anyway, but only after the earlier transactions. */
function checkSchemas({ problems, refused }: Review): void {
  for (const problem of problems) warn(visible(problem))
  const count = refused.counts['bad-value']
  if (count > 0) throw new Error(`nothing was changed: ${keysText(count)} would break a schema`)
}

function printReview({ flags }: FileInvocation, { blocked }: FolderGoal, reviewed: Review): void {
  const others = reviewed.counts.leased - blocked.size
  if (others > 0) warn(`leaving ${keysText(others)} with a lease`)
  const lines = [
    ...previewLines(reviewed, { ...flags, create: 'add', masksRows: !flags.showSecrets }),
    ...listLines(
      `Cannot write ${keysText(blocked.size)} with a lease`,
      blocked.size,
      [...blocked].slice(0, SHOWN),
    ),
    ...reviewed.refused.linesOf('too-large', 'Cannot write'),
  ]
  print(lines.length > 0 ? lines : ['Nothing to change.'])
}

/** Adds the file's name to its errors. */
async function inFile<Result>(
  path: string | undefined,
  work: () => Result | Promise<Result>,
): Promise<Result> {
  try {
    return await work()
  } catch (error) {
    if (!(error instanceof FileError) || path === undefined) throw error
    const hint = error instanceof OutsideError ? "; name the file's folder with --from-prefix" : ''
    throw new FileError(`${path === '-' ? 'standard input' : path}: ${error.message}${hint}`)
  }
}
