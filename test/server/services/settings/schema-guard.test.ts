import { expect, test } from 'vitest'
import type { Caller } from '../../../../src/server/caller.ts'
import type { CheckedWrite } from '../../../../src/server/services/kv/key-writes.ts'
import {
  SchemaGuard,
  type SchemaGuardParts,
} from '../../../../src/server/services/settings/schema-guard.ts'
import { recordingLogger } from '../../support/doubles.ts'

/** Sends a deletion through a member that may lack the cluster's one schema. Returns its log. */
async function remove(
  user: string,
  key: string,
  rangeEnd: string,
  isBehind: boolean,
): Promise<readonly string[]> {
  const committed = [{ key: 'quorate/schemas/a' }]
  const schemas = { all: isBehind ? [] : committed }
  const logger = recordingLogger()
  const catchUp = async (): Promise<string> => {
    schemas.all = committed
    return 'ready'
  }
  const problemWithAdministrator = (): unknown =>
    user === 'root' ? undefined : 'permission-denied'
  const parts = {
    schemas,
    logger,
    applier: { auth: { enabled: true, problemWithAdministrator } },
    access: { problemWith: () => undefined },
    reads: { run: (_: Caller, read: () => unknown) => read() },
    readIndex: { wait: catchUp },
  }
  const guard = new SchemaGuard(parts as unknown as SchemaGuardParts, 0)
  const write = { case: 'deleteRange', value: { key, rangeEnd } } as CheckedWrite
  if (guard.concerns(write))
    await guard.admit(write, { identity: { type: 'client', user } } as Caller)
  return logger.messages
}

test('a member that is behind refuses the deletion of a new schema, and admits others', async () => {
  await expect(remove('ann', 'q', 'r', true)).rejects.toThrow('permission denied')
  await expect(remove('ann', 'quorate/schemas/b', 'r', true)).resolves.toEqual([])
})

test("root's deletion of a range is logged if it holds a schema", async () => {
  expect(await remove('root', 'q', 'r', false)).toEqual([
    expect.stringContaining('includes schemas'),
  ])
  expect(await remove('root', 'quorate/schemas/a', '', false)).toEqual([])
})
