/**
 * Builds etcd's robustness suite, with our Go files added to the downloaded copy.
 *
 * The suite gets five changes:
 * - It reads the journal of `member-hooks.ts` instead of etcd's WAL.
 * - It picks the fault that has run least often instead of a random one.
 * - Its search first tries the unanswered writes in the order of the log.
 * - Its peer proxy discards its errors.
 * - Its report copies a running member's directory again if a file disappears during the copy.
 *
 * These faults do not run:
 *
 * - `beforeStartDBTxn`, `afterStartDBTxn` and `defragBeforeRename` have no counterpart in LevelDB.
 * - `beforeApplyOneConfChange` needs a restart that replays a membership change. Here, the
 *   traffic's first compaction takes a checkpoint after those entries.
 * - The `compact…` failpoints and the loss of unsynced writes need the suite's LazyFS scenarios.
 *   Chaos and the simulator test lost writes.
 * - Downgrades and mixed versions need an older etcd release.
 */

import { createHash } from 'node:crypto'
import { cpSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { cached, go } from '../../downloads.ts'
import { copyEtcdTests, ETCD_RELEASE } from '../../etcd-sources.ts'

const OURS = 'test/prove/robustness/processes/go'
/** Paths in both our folder and the suite's. */
const ADDED = [
  'report/journal.go',
  'report/live_copy.go',
  'failpoint/choice.go',
  'validate/log_order.go',
  'control/main.go',
]
const EDITS = [
  // Most histories take under a second, and a search that explodes does not end in five minutes.
  ['main_test.go', '5*time.Minute', 'time.Minute'],
  // These four calls lead to the added files.
  [
    'report/report.go',
    'os.CopyFS(serverReportPath, os.DirFS(dataPath))',
    'copyLiveDir(serverReportPath, dataPath)',
  ],
  ['report/wal.go', ':= ReadWAL(lg, dir)', ':= readJournalOrWAL(lg, dir)'],
  [
    'failpoint/failpoint.go',
    'availableFailpoints[rand.Int()%len(availableFailpoints)]',
    'leastRun(availableFailpoints, rand.Int())',
  ],
  [
    'validate/validate.go',
    'validateLinearizableOperationsAndVisualize(lg,',
    'validateInLogOrder(lg, persistedRequests,',
  ],
  // The proxy stops accepting after 16 errors that nobody reads, as while its member starts.
  [
    '../framework/e2e/etcd_process.go',
    'case <-ep.proxy.Ready():',
    `case <-ep.proxy.Ready():
      go func(server proxy.Server) {
        for { select { case <-server.Error(): case <-server.Done(): return } }
      }(ep.proxy)`,
  ],
] as const

export interface Suite {
  readonly program: string
  /** The working directory, from which the suite finds its certificates. */
  readonly folder: string
  /** The real etcd, with an empty list of failpoints. */
  readonly etcd: string
}

function suiteIn(root: string): Suite {
  const folder = join(root, 'tests/robustness')
  return { program: join(root, 'robustness.test'), folder, etcd: join(root, 'etcd') }
}

function build(root: string): void {
  const { program, folder, etcd } = suiteIn(root)
  copyEtcdTests(join(root, 'tests'))
  for (const file of ADDED) cpSync(join(OURS, file), join(folder, file))
  for (const [file, before, after] of EDITS) {
    const source = readFileSync(join(folder, file), 'utf8')
    if (!source.includes(before)) throw new Error(`etcd's ${file} does not contain "${before}"`)
    writeFileSync(join(folder, file), source.replace(before, after))
  }
  go(folder, 'test', '-c', '-vet=off', '-ldflags=-s -w', '-o', program, '.')
  go(folder, 'build', '-ldflags=-s -w', '-o', etcd, './control')
}

export function builtSuite(): Suite {
  const changes = [...ADDED.map((file) => readFileSync(join(OURS, file), 'utf8')), ...EDITS]
  const digest = createHash('sha256').update(changes.join()).digest('hex').slice(0, 8)
  return suiteIn(cached(`robustness-suite-${ETCD_RELEASE}-${digest}`, build))
}
