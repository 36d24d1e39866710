/**
 * Real clients, each as fast as it can go over one connection: no call fails, and none reconnects.
 *
 * Each program in `full-speed/` takes a URL, a CA file and phases of the form `callers,bytes,ms`.
 * It keeps leases alive, waits for a lock and watches its own keys, all on the same connection. In
 * a phase it puts for `ms`, awaits the events, gets for `ms`, compacts and prints its counts. At
 * the end it releases the lock, and prints "locked" when the waiter has it. Any failure ends it.
 *
 * A relay counts the connections, because clients reconnect silently. A client that was sent GOAWAY
 * needs a second connection for its next call.
 */

import { cpSync } from 'node:fs'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { afterAll, beforeAll, describe, expect, test } from 'vitest'
import { CertificateFolder } from '../support/certificates.ts'
import { Child } from '../support/processes/child-process.ts'
import { freePort } from '../support/processes/free-port.ts'
import { PATIENCE_MS } from '../support/patience.ts'
import { isMissing, suiteName, type Found } from '../support/programs/programs.ts'
import { TcpRelay } from '../support/processes/tcp-relay.ts'
import { TestBed } from '../support/processes/test-bed.ts'
import { buildPrograms, fetchLibrary } from './go-modules.ts'

export const SOURCES = fileURLToPath(new URL('./full-speed', import.meta.url))
/** For a cold download and build of a library. */
export const FETCH_MS = 280_000

/** The length of each run. Without it, only a few short phases run. */
const SECONDS = Number(process.env['QUORATE_TEST_FULL_SPEED'] ?? 0)
/** Few callers with small values cause the most pings: one for each answer. */
const SHORT_PHASES = ['1,256,800', '4,256,1200', '100,256,100', '100,20000,200', '4,1000000,100']
const PHASES = SECONDS > 0 ? allPhases(SECONDS * 1000) : SHORT_PHASES
/** A phase ends only when its last calls are answered, and a hundred large ones take a while. */
const RUN_LIMIT_MS = 2 * PATIENCE_MS + 5 * SECONDS * 1000

/** Repeats the phases rather than stretching them, so that compactions keep the store small. */
function allPhases(totalMs: number): string[] {
  const kinds = [256, 20_000, 1_000_000].flatMap((bytes) => [1, 4, 100].map((n) => `${n},${bytes}`))
  const msPerKind = totalMs / kinds.length / 2
  const rounds = Math.ceil(msPerKind / 2000)
  const round = kinds.map((kind) => `${kind},${Math.ceil(msPerKind / rounds)}`)
  return Array.from({ length: rounds }, () => round).flat()
}

type Command = readonly [program: string, ...args: string[]]

interface RealClient {
  readonly name: string
  readonly needs: readonly Found[]
  readonly prepare: (folder: string) => Command | Promise<Command>
}

export function goClient(library: string): RealClient['prepare'] {
  return (folder) => {
    cpSync(join(SOURCES, 'main.go'), join(folder, 'main.go'))
    fetchLibrary(folder, library, FETCH_MS)
    buildPrograms(folder, PATIENCE_MS)
    return [join(folder, 'bin/tutorial')]
  }
}

export function testAtFullSpeed({ name, needs, prepare }: RealClient): void {
  describe.skipIf(isMissing(...needs))(suiteName(`${name} at full speed`, ...needs), () => {
    const bed = new TestBed()
    let certificates: CertificateFolder
    let command: Command
    beforeAll(async () => {
      certificates = new CertificateFolder()
      command = await prepare(bed.temporaryDirectory())
    })
    afterAll(async () => {
      await bed.cleanUp()
      certificates.remove()
    })

    test.for(['http', 'https'])(
      'completes every call and keeps its one connection over %s',
      { timeout: RUN_LIMIT_MS + PATIENCE_MS },
      async (scheme, { annotate, onTestFinished }) => {
        onTestFinished(() => bed.killAll())
        const { caFile, certFile, keyFile } = certificates
        const url = `${scheme}://127.0.0.1:${await freePort()}`
        const args = ['--listen-client-urls', url, '--advertise-client-urls', url]
        if (scheme === 'https') args.push('--cert-file', certFile, '--key-file', keyFile)
        const server = await bed.startQuorate({ args })
        using relay = await TcpRelay.start(url)

        const [program, ...words] = command
        const at = `${scheme}://${relay.address}`
        const client = bed.track(new Child(program, [...words, at, caFile, ...PHASES]))
        const { code } = await client.waitForExit(RUN_LIMIT_MS)

        const outcome = { code, connections: relay.connections }
        expect(outcome, `${client.tail()}\n${server.child.tail(5)}`).toEqual({
          code: 0,
          connections: 1,
        })
        const report = client.stdout.toString()
        const everyEvent = (phase: string): unknown =>
          expect.stringMatching(`^${phase}: (\\d+) puts, \\1 events, \\d+ gets$`)
        expect(report.trimEnd().split('\n')).toEqual([...PHASES.map(everyEvent), 'locked'])
        await annotate(report)
      },
    )
  })
}
