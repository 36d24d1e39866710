import { expect, test } from 'vitest'
import { standbyPhaseOf } from '../../src/client/standby-phase.ts'
import {
  decodeStatusResponse,
  encodeStatusResponse,
  StandbyPhase,
  type StatusResponseInput,
} from '../../src/codec/generated/etcdserverpb.ts'

/** The texts of release 0.3.0. */
const READ_ONLY =
  'etcdserver: this cluster is a read-only standby: write to its source, or run "quorate promote"'
const LEASES_HELD =
  'etcdserver: the leases of the former source do not expire: stop it, and run "quorate promote --release-leases"'

test.each<[StatusResponseInput, string | undefined]>([
  [{ standbyPhase: StandbyPhase.FOLLOWING }, 'following'],
  [{ standbyPhase: StandbyPhase.HOLDING_LEASES }, 'holding-leases'],
  [{ errors: ['etcdserver: no leader', READ_ONLY] }, 'following'],
  [{ errors: [LEASES_HELD] }, 'holding-leases'],
  [{ errors: ['etcdserver: no leader'] }, undefined],
])('reads the status %j as the phase %s', (status, phase) => {
  expect(standbyPhaseOf(decodeStatusResponse(encodeStatusResponse(status)))).toBe(phase)
})
