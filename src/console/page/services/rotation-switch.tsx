/** The switch that takes an instance out of rotation, and puts it back. Both ways ask first. */

import { signal } from '@preact/signals'
import type { JSX } from 'preact'
import type { ServiceState } from '../../api-types.ts'
import { fromBase64, fromText, toBase64 } from '../bytes.ts'
import { mayWrite } from '../own-permissions.ts'
import { ask } from '../server.ts'
import { user } from '../session.ts'
import { confirmChange } from '../ui/confirmation.tsx'
import { t } from './texts.ts'

/** Lists cut a longer reason. */
const REASON_LENGTH_MAX = 500

interface SwitchProps {
  readonly instance: ServiceState
  /** Whether it is the last healthy instance of its service, when this is called. */
  readonly isLast: (instance: ServiceState) => boolean
}

export function maySwitch({ markKey }: ServiceState): boolean {
  return mayWrite(fromBase64(markKey))
}

export function RotationSwitch({ instance, isLast }: SwitchProps): JSX.Element {
  const name = `${instance.service}/${instance.id}`
  const isOn = instance.disabled === undefined
  return (
    <button
      type="button"
      role="switch"
      class="rotation"
      aria-checked={isOn}
      aria-label={t('switchOf', { name })}
      onClick={() =>
        isOn ? confirmDisable(name, instance, isLast) : confirmEnable(name, instance)
      }
    />
  )
}

function confirmDisable(name: string, instance: ServiceState, isLast: SwitchProps['isLast']): void {
  const reason = signal('')
  // A component, so that the warning appears even if the others fail while the dialog is open.
  const Warning = (): JSX.Element | null =>
    isLast(instance) ? (
      <p class="problem" role="alert">
        {t('lastHealthy', { service: instance.service })}
      </p>
    ) : null
  const body = (
    <>
      <p>{t('disableHelp')}</p>
      <Warning />
      <label class="reason">
        {t('reason')}
        <input
          maxLength={REASON_LENGTH_MAX}
          autocomplete="off"
          onInput={(event) => (reason.value = event.currentTarget.value)}
        />
      </label>
    </>
  )
  const run = (): Promise<unknown> => {
    const by = user.value || 'console'
    const mark = JSON.stringify({ by, reason: reason.value, since: new Date().toISOString() })
    return ask('v3/kv/put', { key: instance.markKey, value: toBase64(fromText(mark)) })
  }
  confirmChange({ title: t('confirmDisable', { name }), body, action: t('disable'), run })
}

function confirmEnable(name: string, { markKey, host }: ServiceState): void {
  confirmChange({
    title: t('confirmEnable', { name }),
    body: <p>{t(host === '' ? 'enableGoneHelp' : 'enableHelp')}</p>,
    action: t('enable'),
    run: () => ask('v3/kv/deleterange', { key: markKey }),
  })
}
