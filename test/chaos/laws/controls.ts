/** Negative controls: planted faults that must break the laws. */

import type { Fault } from '../ports.ts'
import { leaderOf } from '../targets.ts'

const CONTROL = { nodes: [1], lastsMs: [0, 0], boundMs: 2000 } as const
const NOTHING_TO_UNDO = (): Promise<void> => Promise.resolve()

export const LAW_CONTROLS: readonly Fault[] = [
  {
    ...CONTROL,
    name: 'secret-freeze',
    about: 'negative control: a member is stopped, but the fault claims to touch nobody',
    mustBeCaught: [
      /^during the fault, a client of m1 was not served/,
      ...['program', 'late program', 'watch', 'lock', 'standby'].map(
        (name) => new RegExp(`^during the fault, the ${name} was not served`),
      ),
    ],
    apply: async (site, draws) => {
      const victim = await leaderOf(site, draws)
      victim.pause()
      return { touches: {}, undo: () => Promise.resolve(victim.resume()) }
    },
  },
  {
    ...CONTROL,
    name: 'secret-kill',
    about: 'negative control: a member and the standby end, although nobody told them to',
    mustBeCaught: [/^m1 ended unasked/, /^the standby ended unasked/],
    apply: async ({ cluster, subjects }) => {
      const member = cluster.member(0)
      const standby = subjects.named('the standby')
      for (const { pid } of [member, standby]) process.kill(pid!, 'SIGKILL')
      await Promise.all([member.exited(), standby.exited()])
      return { touches: { members: [member] }, undo: NOTHING_TO_UNDO }
    },
  },
  {
    ...CONTROL,
    name: 'leaked-timer',
    about: 'negative control: a timer keeps a program alive after it has closed its client',
    mustBeCaught: [/^the leaky program did not end/],
    apply: async ({ subjects }) => {
      await subjects.startProgram('the leaky program', { leaksTimer: true })
      return { touches: {}, undo: NOTHING_TO_UNDO }
    },
  },
]
