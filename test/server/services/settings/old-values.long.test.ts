/** Before 0.4.0, the keys below quorate/schemas/ could hold anything. */

import { afterAll, expect, test } from 'vitest'
import { runInProcess } from '../../../cli/in-process.ts'
import { Child } from '../../../support/processes/child-process.ts'
import { isMissing, programOf, suiteName } from '../../../support/programs/programs.ts'
import { builtRelease, findRelease } from '../../../support/programs/releases.ts'
import { READY, serverArguments, TestBed } from '../../../support/processes/test-bed.ts'

const release = findRelease('0.3.0')
const bed = new TestBed()
afterAll(() => bed.cleanUp())

async function quorate(endpoint: string, line: string): Promise<string> {
  const ended = await runInProcess([...line.split(' '), '--endpoints', endpoint])
  return `${ended.code} ${String(ended.stdout)}${ended.stderr}`
}

test.skipIf(isMissing(release))(
  suiteName('a value that is no schema guards nothing, and doctor names it', release),
  { timeout: 900_000 },
  async () => {
    builtRelease('0.3.0')
    const dataDirectory = bed.temporaryDirectory()
    const old = await serverArguments(dataDirectory)
    const child = bed.track(new Child(process.execPath, [programOf(release).path, ...old.args]))
    await child.waitForOutput(READY)
    expect(await quorate(old.endpoint, 'put quorate/schemas/orders/* v3')).toMatch(/^0 /)
    expect(
      await quorate(old.endpoint, 'put quorate/schemas/orders/count {"type":"integer"}'),
    ).toMatch(/^0 /)
    await child.stop()

    const { endpoint } = await bed.startQuorate({ dataDirectory })
    expect(await quorate(endpoint, 'put orders/1 book')).toBe('0 OK\n')
    expect(await quorate(endpoint, 'put orders/count many')).toMatch(/^1 .*must be integer/)
    expect(await quorate(endpoint, 'doctor')).toMatch(
      /^3 WARNING: The value of "quorate\/schemas\/orders\/\*" is not a valid schema/,
    )
    expect(await quorate(endpoint, 'schema check')).toMatch(/^3 the schema "orders\/\*" is invalid/)

    expect(await quorate(endpoint, 'schema delete orders/*')).toMatch(/^0 /)
    expect(await quorate(endpoint, 'doctor')).toMatch(/^0 /)
    expect(await quorate(endpoint, 'schema check')).toMatch(/^0 /)
  },
)
