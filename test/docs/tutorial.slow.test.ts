/**
 * Follows the tutorial and the concepts in a fresh clone, and compares the output that they show.
 */

import { expect, test } from 'vitest'
import { PATIENT_TIMEOUTS } from '../support/patience.ts'
import { findProgram, isMissing, suiteName } from '../support/programs/programs.ts'
import { CLONE_NEEDS, shellInFreshClone } from './fresh-clone.ts'
import { SecondTerminal, stepsOf, Terminal, type Step } from './transcripts.ts'

const NEEDS = [...CLONE_NEEDS, findProgram('curl'), findProgram('dig')]
const LEASE = /\b[\da-f]{16}\b/
/** The tutorial tells its reader to wait a few seconds before these. */
const AFTER_A_WAIT = /^(quorate health|ETCDCTL_ENDPOINTS=)/

async function terminals(): Promise<[Terminal, SecondTerminal]> {
  const first = new Terminal(await shellInFreshClone())
  for (const [name, value] of Object.entries(PATIENT_TIMEOUTS)) {
    await first.run(`export ${name}=${value}`)
  }
  return [first, new SecondTerminal(first)]
}

/**
 * Any member may lead, so this replaces the leader's port in the page's output with the real one.
 */
async function checkLeader(terminal: Terminal, { command, shown = '' }: Step): Promise<void> {
  const { output } = await terminal.run(command)
  const [port = ''] = /[123]?2379/.exec(output) ?? []
  expect(output).toBe(shown.replace('22379', port))
}

test.skipIf(isMissing(...NEEDS))(suiteName('the tutorial works as printed', ...NEEDS), async () => {
  const [first, second] = await terminals()
  for (const step of stepsOf('docs/tutorial.md')) {
    const { marker, command, shown = '' } = step
    if (marker === 'after-ctrl-c') await second.interrupt()
    if (marker === 'second-terminal') await second.check(step)
    else if (AFTER_A_WAIT.test(command)) await first.waitFor(command, shown)
    else if (command.startsWith('quorate status')) await checkLeader(first, step)
    // Bash reports the killed job at a moment of its own choice, unless it is disowned.
    else if (command.startsWith('kill -9'))
      await first.check({
        ...step,
        command: `disown $(cat tutorial.etcd/n$LEADER.pid); ${command}`,
      })
    else await first.check(step)
  }
  expect(await first.run('jobs -r; ls -d tutorial.etcd shop.mjs 2>/dev/null')).toMatchObject({
    output: '',
  })
})

test.skipIf(isMissing(...CLONE_NEEDS))(
  suiteName('the examples of the concepts work as printed', ...CLONE_NEEDS),
  async () => {
    const [first, second] = await terminals()
    await first.run("alias quorate='node dist/server'; npm run cluster &> ~/cluster.log &")
    await first.waitFor('grep -c "all members are ready" ~/cluster.log', '1')
    let lease = ''
    for (const step of stepsOf('docs/concepts.md')) {
      const { command, shown = '' } = step
      if (command.startsWith('quorate watch')) await second.check(step)
      else if (command.startsWith('quorate status')) await checkLeader(first, step)
      else if (command.startsWith('quorate lease grant')) {
        const { output } = await first.run(command)
        lease = LEASE.exec(output)?.[0] ?? ''
        expect(output).toBe(shown.replace(LEASE, lease))
      } else await first.check({ ...step, command: command.replace(LEASE, lease) })
    }
    expect(lease).toMatch(LEASE)
  },
)
