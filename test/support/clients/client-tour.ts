/**
 * Runs a program that exercises a client as its users do and prints a line for each result. The
 * lines must be the same for this server and for a real etcd.
 */

import { afterAll, beforeAll, describe, expect, test } from 'vitest'
import { Child } from '../processes/child-process.ts'
import { findEtcd, isMissing, programOf, suiteName, type Found } from '../programs/programs.ts'
import { TestBed, type RunningServer } from '../processes/test-bed.ts'

type Command = readonly [program: string, ...words: string[]]

export interface ClientTour {
  /** The name of the client. */
  readonly name: string
  readonly need: Found
  /** Installs the client in the folder and returns the program's command line. */
  readonly prepare: (folder: string) => Command | Promise<Command>
  /** The last argument of the command line. */
  readonly addressOf: (server: RunningServer) => string
  readonly lines: readonly string[]
  /** Applies to the installation and to each run. */
  readonly limitMs: number
}

export function testTour({ name, need, prepare, addressOf, lines, limitMs }: ClientTour): void {
  const etcd = findEtcd()
  const isOld = etcd.ok && etcd.program.version[1] < 5

  describe.skipIf(isMissing(need))(suiteName(name, need), () => {
    const bed = new TestBed()
    let command: Command

    beforeAll(async () => void (command = await prepare(bed.temporaryDirectory())), limitMs)
    afterAll(() => bed.cleanUp())

    test('works as its users expect', { timeout: limitMs }, async () => {
      expect(await linesWith(await bed.startQuorate())).toEqual(lines)
    })

    test.skipIf(isMissing(etcd) || isOld)(
      'gives the same results against etcd',
      { timeout: limitMs },
      async () => {
        expect(await linesWith(await bed.startEtcd(programOf(etcd)))).toEqual(lines)
      },
    )

    async function linesWith(server: RunningServer): Promise<string[]> {
      const [program, ...words] = command
      const child = bed.track(new Child(program, [...words, addressOf(server)]))
      const { code } = await child.waitForExit(limitMs)
      expect(code, child.tail(40)).toBe(0)
      return child.stdout.toString().trimEnd().split('\n')
    }
  })
}
