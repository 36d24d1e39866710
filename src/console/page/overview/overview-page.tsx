/** The first page. It answers whether the cluster is well, what changed lately, and who waits. */

import type { JSX } from 'preact'
import { RecentChanges } from '../history/recent-changes.tsx'
import { BusiestLocks } from '../locks/busiest-locks.tsx'
import { linkTo } from '../route.ts'
import { Page } from '../ui/page.tsx'
import { ScopeNote } from '../ui/scope-note.tsx'
import { Database } from './database.tsx'
import { Findings } from './findings.tsx'
import { Members } from './members.tsx'
import { t } from './texts.ts'

export function OverviewPage(): JSX.Element {
  return (
    <Page title={t('overview')} controls={<Database />}>
      <section>
        <h2 class="unseen">{t('members')}</h2>
        <Members />
        <Findings />
      </section>
      <ScopeNote />
      <section>
        <div class="heading">
          <h2>{t('whoWaits')}</h2>
          <a href={linkTo('locks')}>{t('allLocks')}</a>
        </div>
        <BusiestLocks />
      </section>
      <section>
        <div class="heading">
          <h2>{t('recentChanges')}</h2>
          <a href={linkTo('history')}>{t('allChanges')}</a>
        </div>
        <RecentChanges />
      </section>
    </Page>
  )
}
