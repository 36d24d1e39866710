/** One row for each service, with its counts. A row opens to show the instances. */

import type { JSX } from 'preact'
import type { ServicesResponse, ServiceState } from '../../api-types.ts'
import { fromBase64, shown } from '../bytes.ts'
import { linkTo } from '../route.ts'
import { dateText, elapsedText } from '../time-text.ts'
import { MaskedText } from '../ui/secret.tsx'
import { Ago } from '../ui/time.tsx'
import { maySwitch, RotationSwitch } from './rotation-switch.tsx'
import { tagsOf } from './tags.ts'
import { t } from './texts.ts'

interface ServiceListProps {
  readonly response: ServicesResponse
  readonly isCopy: boolean
  readonly isFiltered: boolean
  readonly isLast: (instance: ServiceState) => boolean
}

type Service = Record<'passing' | 'failing' | 'disabled', ServiceState[]>

/**
 * Services with failing or disabled instances come first, and start open. A filter opens all that
 * match.
 */
export function ServiceList({
  response,
  isCopy,
  isFiltered,
  isLast,
}: ServiceListProps): JSX.Element {
  const services = new Map<string, Service>()
  const lists = [
    ['failing', response.failing],
    ['disabled', response.disabled ?? []],
    ['passing', response.instances],
  ] as const
  for (const [state, instances] of lists) {
    for (const instance of instances) {
      const service = services.get(instance.service) ?? { passing: [], failing: [], disabled: [] }
      service[state].push(instance)
      services.set(instance.service, service)
    }
  }
  if (services.size === 0)
    return <p class="empty quiet">{t(isFiltered ? 'noTagged' : 'noServices')}</p>
  return (
    <div class="service-list">
      {[...services].map(([name, { passing, failing, disabled }]) => (
        <details
          key={name}
          open={isFiltered || failing.length + disabled.length > 0 || services.size === 1}
        >
          <summary>
            <span class="code">{name}</span>{' '}
            <span class={passing.length > 0 ? 'badge good' : 'badge bad'}>
              {t('passingCount', { count: passing.length })}
            </span>{' '}
            {failing.length > 0 && (
              <span class="badge bad">{t('failingCount', { count: failing.length })}</span>
            )}
            {failing.length > 0 && disabled.length > 0 && ' '}
            {disabled.length > 0 && (
              <span class="badge warn">{t('disabledCount', { count: disabled.length })}</span>
            )}
          </summary>
          <Instances
            instances={[...failing, ...disabled, ...passing]}
            isLast={isCopy ? undefined : isLast}
            since={isCopy ? 'copiedSince' : 'listedSince'}
          />
        </details>
      ))}
    </div>
  )
}

interface InstancesProps {
  readonly instances: readonly ServiceState[]
  /** The heading of the time column. */
  readonly since: 'listedSince' | 'copiedSince' | 'removedAt'
  /** Without it, the rows have no switches. */
  readonly isLast?: ServiceListProps['isLast'] | undefined
}

export function Instances({ instances, since, isLast }: InstancesProps): JSX.Element {
  // Copied instances have no lease, and have a check result only if those are copied too.
  const isCopy = since === 'copiedSince'
  const hasState = isCopy
    ? instances.some(({ check, disabled }) => check ?? disabled)
    : since !== 'removedAt'
  const hasTags = instances.some(({ tags, meta }) => tags ?? meta)
  const hasSwitches = isLast !== undefined && instances.some(maySwitch)
  return (
    <table class="cards services">
      <thead>
        <tr>
          {since === 'removedAt' && <th>{t('service')}</th>}
          <th>{t('instance')}</th>
          <th>{t('address')}</th>
          {hasTags && <th>{t('tags')}</th>}
          <th>{t(since)}</th>
          {hasState && <th>{t('state')}</th>}
          {hasSwitches && <th>{t('enabled')}</th>}
        </tr>
      </thead>
      <tbody>
        {instances.map((instance) => (
          <tr key={instance.key}>
            {since === 'removedAt' && <td>{instance.service}</td>}
            <td>
              <a href={linkTo('history', { key: shown(fromBase64(instance.key)) })}>
                {instance.id}
              </a>
            </td>
            <td class="code">{addressOf(instance)}</td>
            {hasTags && (
              <td class="wide tags">
                {tagsOf(instance).map((text, at) => (
                  <span key={at} class="badge plain">
<MaskedText text={text} />
                  </span>
                ))}
              </td>
            )}
            <td data-label={t(since)}>
              <Ago time={instance.time} />
            </td>
            {hasState && (
              <td class="wide">
                {instance.disabled && <Mark {...instance.disabled} />}
                {(!isCopy || instance.check) && <State instance={instance} />}
              </td>
            )}
            {hasSwitches && (
              <td data-label={t('enabled')}>
                {maySwitch(instance) && <RotationSwitch instance={instance} isLast={isLast} />}
              </td>
            )}
          </tr>
        ))}
      </tbody>
    </table>
  )
}

/** Shows who has disabled an instance, and why. */
function Mark({ by, reason, until = '' }: NonNullable<ServiceState['disabled']>): JSX.Element {
  const endMs = Date.parse(until)
  return (
    <div class="mark">
      <span class="badge warn">{t('isDisabled')}</span>{' '}
      {endMs > 0 && `${t('disabledUntil', { time: dateText(endMs) })} `}
      {by && t('disabledBy', { by })}
{by && reason && ': '}
<MaskedText text={reason} />
    </div>
  )
}

/** Shows the latest check result or, without a check, the instance's lease. */
function State({ instance }: { readonly instance: ServiceState }): JSX.Element {
  const { leaseSeconds, check, host } = instance
  if (host === '') return <span class="quiet">{t('notRegistered')}</span>
  if (check !== undefined) {
    const isPassing = check.status === 'passing'
    return (
      <span title={dateText(Date.parse(check.since))}>
        <span class={`badge ${isPassing ? 'good' : 'bad'}`}>
          {t(isPassing ? 'passes' : 'fails')}
        </span>{' '}
        <span class="quiet"><MaskedText text={check.output} /></span>
      </span>
    )
  }
  if (leaseSeconds === null) return <span class="quiet">{t('noLease')}</span>
  return (
    <>
      <span class="badge good">{t('alive')}</span>{' '}
      <span class="quiet">{t('leaseOf', { duration: elapsedText(leaseSeconds * 1000) })}</span>
    </>
  )
}

function addressOf({ host, port }: ServiceState): string {
  if (port === 0) return host
  return host.includes(':') ? `[${host}]:${port}` : `${host}:${port}`
}
