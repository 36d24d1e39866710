/** Shows the busiest folders and the largest values among recent changes. */

import type { JSX } from 'preact'
import type { TrafficResponse } from '../../api-types.ts'
import { fromBase64, shown } from '../bytes.ts'
import { usePolled } from '../polled.ts'
import { linkTo } from '../route.ts'
import { number, sizeText } from '../language.ts'
import { t } from './texts.ts'

const POLL_MS = 10_000

export function Traffic(): JSX.Element | null {
  const { response } = usePolled<TrafficResponse>('api/traffic', POLL_MS).value
  if (response === undefined || response.changes === 0) return null
  const { changes, folders, values } = response
  return (
    <section>
      <h2>{t('lastChanges', { count: changes })}</h2>
      <div class="halves">
        <table>
          <thead>
            <tr>
              <th>{t('folder')}</th>
              <th class="number">{t('changes')}</th>
            </tr>
          </thead>
          <tbody>
            {folders.map(({ key, count }) => {
              const folder = shown(fromBase64(key))
              return (
                <tr key={key}>
                  <td class="code">
                    <a href={linkTo('history', { folder })}>{folder}</a>
                  </td>
                  <td class="number">{number(count)}</td>
                </tr>
              )
            })}
          </tbody>
        </table>
        <table>
          <thead>
            <tr>
              <th>{t('largestValues')}</th>
              <th class="number">{t('bytes')}</th>
            </tr>
          </thead>
          <tbody>
            {values.map(({ key, bytes }) => {
              const name = shown(fromBase64(key))
              return (
                <tr key={key}>
                  <td class="code">
                    <a href={linkTo('keys', { key: name })}>{name}</a>
                  </td>
                  <td class="number">{sizeText(bytes)}</td>
                </tr>
              )
            })}
          </tbody>
        </table>
      </div>
    </section>
  )
}
