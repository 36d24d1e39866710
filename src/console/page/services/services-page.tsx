/** Shows the services in DNS: registered, failing and recently removed instances. */

import { useSignal, type ReadonlySignal, type Signal } from '@preact/signals'
import type { JSX } from 'preact'
import { useEffect } from 'preact/hooks'
import type { ServicesResponse, ServicesRequest, ServiceState } from '../../api-types.ts'
import { fromBase64, fromText, shown, toBase64, type Bytes } from '../bytes.ts'
import { followKeys } from '../follow.ts'
import type { Polled } from '../polled.ts'
import { mayReadPrefix } from '../own-permissions.ts'
import { dateText, elapsedText } from '../time-text.ts'
import { Page } from '../ui/page.tsx'
import { PollStatus } from '../ui/poll-status.tsx'
import { Ago } from '../ui/time.tsx'
import { goTo, linkTo, route } from '../route.ts'
import { ask } from '../server.ts'
import { t } from './texts.ts'

type Datacenter = ServicesResponse['datacenters'][number]

/** An import reports its progress every ten seconds. */
const BEHIND_SECONDS = 30
const REFRESH_MS = 10_000

export function ServicesPage(): JSX.Element {
  const { parameters } = route.value
  const [domain, datacenter] = [parameters.get('domain') ?? '', parameters.get('dc') ?? '']
  const folder = folderOf(domain, datacenter)
  const datacenters = useSignal<ServicesResponse['datacenters']>([])
  return (
    <Page title={t('services')}>
      <div class="choice">
        <label>
          {t('domain')}
          <input
            defaultValue={domain}
            spellcheck={false}
            autocomplete="off"
            placeholder="skydns.local"
            onChange={(event) =>
              goTo('services', { domain: event.currentTarget.value.trim(), dc: datacenter })
            }
          />
        </label>
        {(datacenters.value.length > 0 || datacenter !== '') && (
          <label>
            {t('datacenter')}
            <select
              value={datacenter}
              onChange={(event) => goTo('services', { domain, dc: event.currentTarget.value })}
            >
              <option value="">{t('thisDatacenter')}</option>
              {datacenters.value.map(({ name }) => (
                <option key={name}>{name}</option>
              ))}
            </select>
          </label>
        )}
      </div>
      <Copy of={datacenters.value.find(({ name }) => name === datacenter)} />
      {mayReadPrefix(folder) ? (
        <Services
          key={folder}
          folder={folder}
          isCopy={datacenter !== ''}
          datacenters={datacenters}
        />
      ) : (
        <p class="scope">{t('servicesHidden', { folder: shown(folder) })}</p>
      )}
      <p class="quiet">{t('servicesHelp')}</p>
    </Page>
  )
}

/** Shows how fresh the copy from another data centre is. */
function Copy({ of: copy }: { readonly of: Datacenter | undefined }): JSX.Element | null {
  if (copy === undefined) return null
  const { lagSeconds } = copy
  if (lagSeconds === null) return <p class="problem">{t('copyIncomplete')}</p>
  const isBehind = lagSeconds > BEHIND_SECONDS
  return (
    <p class={isBehind ? 'problem' : 'quiet'}>
      {t(isBehind ? 'copyBehind' : 'copyInStep', { duration: elapsedText(lagSeconds * 1000) })}
    </p>
  )
}

interface ServicesProps {
  readonly folder: Bytes
  readonly isCopy: boolean
  readonly datacenters: Signal<ServicesResponse['datacenters']>
}

function Services({ folder, isCopy, datacenters }: ServicesProps): JSX.Element {
  const polled = useServices(folder).value
  const { response } = polled
  useEffect(() => {
    if (response !== undefined) datacenters.value = response.datacenters
  }, [response])
  return (
    <>
      <PollStatus of={polled} />
      {response !== undefined && response.failing.length > 0 && (
        <section>
          <h2>{t('failingServices')}</h2>
          <Instances instances={response.failing} since="failingSince" />
        </section>
      )}
      {response?.instances.length === 0 && <p class="empty quiet">{t('noServices')}</p>}
      {response && (
        <Instances instances={response.instances} since={isCopy ? 'copiedSince' : 'listedSince'} />
      )}
      {response?.more === true && (
        <p class="quiet">{t('servicesShown', { count: response.instances.length })}</p>
      )}
      {response !== undefined && response.removed.length > 0 && (
        <section>
          <h2>{t('removedServices')}</h2>
          <Instances instances={response.removed} since="removedAt" />
        </section>
      )}
    </>
  )
}

interface InstancesProps {
  readonly instances: readonly ServiceState[]
  /** The heading of the time column. */
  readonly since: 'listedSince' | 'copiedSince' | 'failingSince' | 'removedAt'
}

function Instances({ instances, since }: InstancesProps): JSX.Element | null {
  if (instances.length === 0) return null
  // Copied instances have no lease, and have a check result only if those are copied too.
  const isCopy = since === 'copiedSince'
  const hasState = isCopy ? instances.some(({ check }) => check) : since !== 'removedAt'
  return (
    <section>
      <table class="cards services">
        <thead>
          <tr>
            <th>{t('service')}</th>
            <th>{t('instance')}</th>
            <th>{t('address')}</th>
            <th>{t(since)}</th>
            {hasState && <th>{t('state')}</th>}
          </tr>
        </thead>
        <tbody>
          {instances.map((instance) => (
            <tr key={instance.key}>
              <td>{instance.service}</td>
              <td>
                <a href={linkTo('history', { key: shown(fromBase64(instance.key)) })}>
                  {instance.id}
                </a>
              </td>
              <td class="code">{addressOf(instance)}</td>
              <td data-label={t(since)}>
                <Ago time={instance.time} />
              </td>
              {hasState && (
                <td class="wide">{(!isCopy || instance.check) && <State instance={instance} />}</td>
              )}
            </tr>
          ))}
        </tbody>
      </table>
    </section>
  )
}

/** Shows the latest check result or, without a check, the instance's lease. */
function State({ instance }: { readonly instance: ServiceState }): JSX.Element {
  const { leaseSeconds, check } = instance
  if (check !== undefined) {
    const isPassing = check.status === 'passing'
    return (
      <span title={dateText(Date.parse(check.since))}>
        <span class={`badge ${isPassing ? 'good' : 'bad'}`}>
          {t(isPassing ? 'passes' : 'fails')}
        </span>{' '}
        <span class="quiet">{check.output}</span>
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

/** Loads the services, and reloads them after each change. */
function useServices(folder: Bytes): ReadonlySignal<Polled<ServicesResponse>> {
  const state = useSignal<Polled<ServicesResponse>>({ response: undefined, error: undefined })
  useEffect(() => {
    let isLoading = false
    /** Whether something has changed since the last request. */
    let isStale = false
    const onError = (error: unknown): void => void (state.value = { ...state.value, error })
    const load = async (abort?: AbortSignal): Promise<number> => {
      const request: ServicesRequest = { prefix: toBase64(folder) }
      const response = await ask<ServicesResponse>('api/services', request, abort)
      state.value = { response, error: undefined }
      return response.revision
    }
    const loadAgain = async (): Promise<void> => {
      isStale = true
      if (isLoading) return
      isLoading = true
      try {
        while (isStale) {
          isStale = false
          await load()
        }
      } finally {
        isLoading = false
      }
    }
    const unfollow = followKeys(folder, true, {
      begin: async (abort) => (await load(abort)) + 1,
      onUpdate: ({ events }) => {
        if (events.length > 0) loadAgain().catch(onError)
      },
      onError,
    })
    // Also poll for changes outside these keys: new check output, or a copy that lags.
    const timer = setInterval(() => {
      if (!document.hidden) loadAgain().catch(onError)
    }, REFRESH_MS)
    return () => {
      clearInterval(timer)
      unfollow()
    }
  }, [])
  return state
}

/** Returns a domain's key prefix: `/skydns/local/skydns/` for `skydns.local`. */
function folderOf(domain: string, datacenter: string): Bytes {
  const labels = domain.toLowerCase().split('.').reverse()
  const root = datacenter === '' ? '/skydns' : `quorate/services/${datacenter}`
  return fromText([root, ...labels.filter((label) => label !== ''), ''].join('/'))
}

function addressOf({ host, port }: ServiceState): string {
  if (port === 0) return host
  return host.includes(':') ? `[${host}]:${port}` : `${host}:${port}`
}
