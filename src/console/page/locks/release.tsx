/** Releases locks and revokes leases, after a confirmation that names the consequences. */

import type { JSX } from 'preact'
import type { ShownLease, LockPlace, LockQueue } from '../../api-types.ts'
import { fromBase64, shown } from '../bytes.ts'
import { mayWrite } from '../own-permissions.ts'
import { pollNow } from '../polled.ts'
import { ask } from '../server.ts'
import { IS_READ_ONLY } from '../shell-mode.ts'
import { keyCount } from '../texts.ts'
import { confirmChange } from '../ui/confirmation.tsx'
import { showToast } from '../ui/toast.tsx'
import { isOverdue, nameOf } from './holder.tsx'
import { t } from './texts.ts'

export function mayRevoke(lease: ShownLease): boolean {
  return lease.mayRevoke && !IS_READ_ONLY
}

export function mayRelease({ key, lease, leaseState }: LockPlace): boolean {
  return lease === '' ? mayWrite(fromBase64(key)) : leaseState !== null && mayRevoke(leaseState)
}

/** Revokes the lease and does not just delete the key, because a holder notices only the former. */
export function release(queue: LockQueue, place: LockPlace): void {
  const { leaseState } = place
  const [holder, next] = queue.places
  const isHolder = place === holder
  const lock = shown(fromBase64(queue.name))
  const key = shown(fromBase64(place.key))
  const successor = isHolder && next !== undefined && <p>{t('nextUp', { name: nameOf(next) })}</p>
  confirmChange({
    title: isHolder ? t('confirmRelease', { lock }) : t('confirmDelete', { key }),
    body: (
      <>
        {leaseState === null ? (
          <p>{t('deletesKey', { key })}</p>
        ) : (
          <Consequences lease={leaseState} name={nameOf(place)} />
        )}
        {successor}
      </>
    ),
    action: t(isHolder ? 'release' : 'delete'),
    run: async () => {
      await (leaseState === null ? deletePlace(place) : revokeLease(leaseState))
      showToast({ text: isHolder ? t('released', { lock }) : t('deleted', { key }) })
    },
  })
}

export function revoke(lease: ShownLease): void {
  confirmChange({
    title: t('confirmRevoke', { lease: lease.id }),
    body: <Consequences lease={lease} name={lease.holder?.address || t('theClient')} />,
    action: t('revoke'),
    run: async () => {
      await revokeLease(lease)
      showToast({ text: t('revoked', { lease: lease.id }) })
    },
  })
}

interface ConsequencesProps {
  readonly lease: ShownLease
  readonly name: string
}

function Consequences({ lease, name }: ConsequencesProps): JSX.Element {
  const { keys, keyCount: count } = lease
  return (
    <>
      <p>{t('revokes', { name, keys: keyCount(count) })}</p>
      <ul class="code">
        {keys.map((key) => (
          <li key={key}>{shown(fromBase64(key))}</li>
        ))}
        {count > keys.length && <li>{t('andMore', { count: count - keys.length })}</li>}
      </ul>
      {!isOverdue(lease) && <p class="caution">{t('stillAlive', { name })}</p>}
    </>
  )
}

/** Refuses if the lease has other keys than the user saw. No transaction can revoke a lease. */
async function revokeLease({ id, keys, keyCount: count }: ShownLease): Promise<void> {
  // A negative ID is shown with a minus sign, which BigInt accepts only before decimal digits.
  const sign = id.startsWith('-') ? '-' : ''
  const lease = { ID: `${sign}${BigInt(`0x${id.slice(sign.length)}`)}` }
  const { keys: current = [] } = await ask<{ keys?: string[] }>('v3/lease/timetolive', {
    ...lease,
    keys: true,
  })
  const isSame = current.length === count && keys.every((key) => current.includes(key))
  if (isSame) await ask('v3/lease/revoke', lease)
  pollNow()
  if (!isSame) throw new Error(t('leaseChanged'))
}

/** Deletes the key only if it is still the one that the user saw. */
async function deletePlace({ key, createRevision }: LockPlace): Promise<void> {
  const { succeeded } = await ask<{ succeeded?: boolean }>('v3/kv/txn', {
    compare: [
      { key, target: 'CREATE', result: 'EQUAL', create_revision: createRevision },
      { key, target: 'LEASE', result: 'EQUAL', lease: 0 },
    ],
    success: [{ request_delete_range: { key } }],
  })
  pollNow()
  if (succeeded !== true) throw new Error(t('placeChanged'))
}
