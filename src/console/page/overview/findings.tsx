/** Shows what the checks of `quorate doctor` find. */

import type { JSX } from 'preact'
import type { DiagnosisResponse, Finding } from '../../api-types.ts'
import { fromBase64 } from '../bytes.ts'
import { diagnosis } from '../diagnosis.ts'
import { sizesLink } from '../keys/address.ts'
import { language } from '../language.ts'
import { isAdministrator, mayReadPrefix } from '../own-permissions.ts'
import { linkTo } from '../route.ts'
import { PollStatus } from '../ui/poll-status.tsx'
import { t } from './texts.ts'

export function Findings(): JSX.Element {
  const polled = diagnosis.value
  const { findings = [], unchecked = [], backup } = polled.response ?? {}
  return (
    <>
      <PollStatus of={polled} />
      {backup && <Backup backup={backup} />}
      {findings.map((finding) => (
        <Row key={finding.problem} finding={finding} />
      ))}
      {polled.response && (
        <details class="unchecked quiet">
          <summary>
            {t(findings.length === 0 ? 'noFindings' : 'findings', { count: findings.length })}
            {unchecked.length > 0 && ` ${t('unchecked', { count: unchecked.length })}`}
          </summary>
          <p>{t('checks')}</p>
          <ul lang="en">
            {unchecked.map(({ check, subject, reason }) => (
              <li key={`${check} ${subject}`}>
                <code>{check}</code>
                {subject !== undefined && ` (${subject})`}: {reason}
              </li>
            ))}
          </ul>
        </details>
      )}
    </>
  )
}

const BACKUP_BADGES = { unchecked: 'plain', restorable: 'good', refused: 'bad' } as const

function Backup({
  backup,
}: {
  readonly backup: NonNullable<DiagnosisResponse['backup']>
}): JSX.Element {
  const { state, ageSeconds, failing } = backup
  if (state === 'none') return <p class="backup quiet">{t('noBackup')}</p>
  const hasAge = state === 'restorable' && ageSeconds !== undefined
  return (
    <p class="backup">
      {hasAge ? t('backupAge', { seconds: ageSeconds }) : t('backup')}{' '}
      <span class={`badge ${BACKUP_BADGES[failing ? 'refused' : state]}`}>
        {t(failing ? 'failingBackup' : `${state}Backup`)}
      </span>
    </p>
  )
}

/** The server's sentences are English, so Chinese gets a summary of the check. */
export function findingText({ check, problem }: Finding): string {
  return language.value === 'en' ? problem : t(`${check}Finding`)
}

function Row({ finding }: { readonly finding: Finding }): JSX.Element {
  const { severity, problem, advice } = finding
  return (
    <div class="finding">
      <span class={`badge ${severity === 'critical' ? 'bad' : 'warn'}`}>{t(severity)}</span>
      <p>
        {findingText(finding)} <Details finding={finding} />
      </p>
      <p class="quiet" lang="en">
        {language.value === 'en' ? advice : `${problem} ${advice}`}
      </p>
    </div>
  )
}

/** Links to the page that shows the cause, if the user may see it. */
function Details({
  finding: { check, folder },
}: {
  readonly finding: Finding
}): JSX.Element | null {
  if (folder !== undefined && mayReadPrefix(fromBase64(folder)))
    return <a href={sizesLink(fromBase64(folder))}>{t('showSizes')}</a>
  if (check === 'clients' && isAdministrator.value)
    return <a href={linkTo('clients')}>{t('showClients')}</a>
  return null
}
