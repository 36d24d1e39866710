/** Shows what the checks of `quorate doctor` find. */

import type { JSX } from 'preact'
import { useEffect } from 'preact/hooks'
import { useComputed } from '@preact/signals'
import type { DiagnosisResponse, Finding } from '../../api-types.ts'
import { member } from '../cluster-state.ts'
import { healthOf } from '../frame/health.ts'
import { language } from '../language.ts'
import { pollNow, usePolled } from '../polled.ts'
import { PollStatus } from '../ui/poll-status.tsx'
import { t } from './texts.ts'

const POLL_MS = 10_000

export function Findings(): JSX.Element {
  const polled = usePolled<DiagnosisResponse>('api/diagnosis', POLL_MS).value
  // The findings must not contradict the health sentence, which is polled more often.
  const health = useComputed(() => member.value && healthOf(member.value).text)
  useEffect(() => health.subscribe(pollNow), [])
  const { findings = [], unchecked = [], backup } = polled.response ?? {}
  const isWell = useComputed(() => member.value && healthOf(member.value).level === 'good').value
  return (
    <>
      <PollStatus of={polled} />
      {backup && <Backup backup={backup} />}
      {findings.map((finding) => (
        <Row key={finding.problem} finding={finding} />
      ))}
      {polled.response && (isWell === true || findings.length > 0) && (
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

/** The server's sentences are English, so Chinese gets a summary of the check before them. */
function Row({ finding }: { readonly finding: Finding }): JSX.Element {
  const { check, severity, problem, advice } = finding
  const isEnglish = language.value === 'en'
  return (
    <div class="finding">
      <span class={`badge ${severity === 'critical' ? 'bad' : 'warn'}`}>{t(severity)}</span>
      <p>{isEnglish ? problem : t(`${check}Finding`)}</p>
      <p class="quiet" lang="en">
        {isEnglish ? advice : `${problem} ${advice}`}
      </p>
    </div>
  )
}
