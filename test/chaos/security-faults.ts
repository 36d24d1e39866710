/** Faults in authentication and TLS. */

import type { SeededRandom } from '../support/seeded-random.ts'
import { until } from '../support/until.ts'
import { untilUndone } from './background-work.ts'
import { Guest } from './guest.ts'
import type { Disturbance, Fault, Site } from './ports.ts'
import { STEPS_TO_RENEW, WORKER } from './security.ts'

const PAUSE_MS = 100
const CALL_TIMEOUT_MS = 1000

/** Ends certificates, CAs, tokens and permissions in turn. */
async function rotateSecrets(site: Site, draws: SeededRandom): Promise<Disturbance> {
  const unauthorizedCalls: string[] = []
  let rounds = 0
  let guests = 0
  const round = async (): Promise<void> => {
    site.note(site.security.renew())
    // Changing a password invalidates all the user's tokens, even if it is the same password.
    const [member] = site.cluster.awake
    await member?.call('Auth.UserChangePassword', WORKER, CALL_TIMEOUT_MS)
    const guest = new Guest(site, draws, ++rounds)
    if (await guest.visit()) guests++
    unauthorizedCalls.push(...guest.unauthorizedCalls)
    await site.elapse(PAUSE_MS)
  }
  const undo = await untilUndone(site, round, async () => {
    await until('secrets of each kind have ended', async () => {
      if (guests > 0 && rounds >= STEPS_TO_RENEW) return true
      return await round()
    })
    if (unauthorizedCalls.length > 0) throw new Error(unauthorizedCalls.join('; '))
  })
  return { touches: {}, undo }
}

export const SECURITY_FAULTS: readonly Fault[] = [
  {
    name: 'end-secrets',
    about: 'with TLS and users: certificates, CAs, tokens and permissions are repeatedly withdrawn',
    nodes: [1, 3],
    finishesLast: true,
    rig: { isSecured: true },
    apply: rotateSecrets,
  },
]
