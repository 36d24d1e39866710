import { afterAll, expect, test } from 'vitest'
import { Child } from '../../support/processes/child-process.ts'
import { freePort } from '../../support/processes/free-port.ts'
import { TcpRelay } from '../../support/processes/tcp-relay.ts'
import { TestBed } from '../../support/processes/test-bed.ts'
import { startCommand } from './command-start.ts'

const bed = new TestBed()
afterAll(() => bed.cleanUp())

/** Only the first attempt runs `args`. A second one would succeed. */
function start(...args: string[]): Promise<Child> {
  const first = [bed.spawnQuorate(args)]
  return startCommand(() => first.pop() ?? new Child('echo', ['second']), /^second$/m)
}

test.for(['watch', 'lock'])('starts %s again after a timeout', async (command) => {
  using relay = await TcpRelay.start(`http://127.0.0.1:${await freePort()}`)
  relay.freeze()
  const child = await start(command, 'k', '--endpoints', relay.address, '--dial-timeout=100ms')
  expect(child.output).toBe('second\n')
})

test('reports any other failure of a command', async () => {
  await expect(start('watch', '--made-up')).rejects.toThrow(/unknown .*--made-up/)
})
