/** Shows each member's memory against its limit, divided into its parts. */

import { useSignal } from '@preact/signals'
import type { JSX } from 'preact'
import type { MemberMemory, MemoryResponse, RecordedMemory } from '../../api-types.ts'
import { member } from '../cluster-state.ts'
import { binarySizeText } from '../language.ts'
import { usePolled, type Polled } from '../polled.ts'
import { PollStatus } from '../ui/poll-status.tsx'
import { Clock } from '../ui/time.tsx'
import { Canvas } from './chart.tsx'
import { t } from './texts.ts'

const POLL_MS = 2000
/** From the bottom up. Each is also the name of a text, and of a color in cluster.css. */
const PARTS = ['programBytes', 'keyBytes', 'clientBytes', 'cacheBytes', 'otherBytes'] as const
/** A limit that is over this many times the use is left off the chart, which it would flatten. */
const HEADROOM_MAX = 10

export function useMemory(withHistory = false): Polled<MemoryResponse> {
  return usePolled<MemoryResponse>('api/memory', POLL_MS, { withHistory }).value
}

export function Memory({ hasCharts = false }: { readonly hasCharts?: boolean }): JSX.Element {
  const polled = useMemory(hasCharts)
  const { response } = polled
  const topBytes = response && hasCharts ? topOf(response) : undefined
  return (
    <section>
      <h2>{t('memoryBytes')}</h2>
      <PollStatus of={polled} />
      <div class="members">
        {response &&
          member.value?.members.map(({ id, name }) => (
            <Card
              key={id}
              name={name || id}
              memory={response.members[id]}
              time={response.time}
              topBytes={topBytes}
            />
          ))}
      </div>
      {hasCharts && <p class="quiet">{t('memoryHelp')}</p>}
    </section>
  )
}

/** Returns the top of the scale that all charts share. */
function topOf({ members }: MemoryResponse): number {
  const samples = Object.values(members).flatMap((one) => (one ? [...one.history, one] : []))
  const peak = Math.max(1, ...samples.map(({ usedBytes }) => usedBytes))
  const limits = samples.map(({ limitBytes }) => limitBytes)
  return Math.max(peak, ...limits.filter((limit) => limit <= HEADROOM_MAX * peak))
}

interface CardProps {
  readonly name: string
  readonly memory: RecordedMemory | undefined
  readonly time: number
  /** Undefined for a card without a chart. */
  readonly topBytes: number | undefined
}

function Card({ name, memory, time, topBytes }: CardProps): JSX.Element {
  const pointed = useSignal<number | undefined>(undefined)
  const samples = memory ? [...memory.history, memory] : []
  const sample = pointed.value === undefined ? undefined : samples[pointed.value]
  return (
    <div class="card chart memory">
      <div class="heading">
        <h3>{name}</h3>
        {sample && <Clock time={time - sample.ageMs} withSeconds />}
      </div>
      {samples.length > 1 && topBytes !== undefined && (
        <Canvas
          label={t('memoryOf', { name })}
          format={binarySizeText}
          times={samples.map(({ ageMs }) => time - ageMs)}
          series={[...stacked(samples), samples.map(({ limitBytes }) => limitBytes)]}
          layers={[...PARTS.toReversed(), 'limit']}
          topBytes={topBytes}
          pointed={pointed}
        />
      )}
      {memory ? <Parts memory={sample ?? memory} /> : <p class="quiet">{t('noMemory')}</p>}
    </div>
  )
}

function Parts({ memory }: { readonly memory: MemberMemory }): JSX.Element {
  return (
    <>
      <strong>{memoryText(memory)}</strong>
      <span class="gauge">
        {PARTS.map((part) => (
          <span
            key={part}
            class={part}
            style={{ width: `${(100 * memory[part]) / memory.limitBytes}%` }}
          />
        ))}
      </span>
      <ul class="legend">
        {PARTS.map((part) => (
          <li key={part} class={part}>
            {t(part)} {binarySizeText(memory[part])}
          </li>
        ))}
      </ul>
    </>
  )
}

export function memoryText({ usedBytes, limitBytes }: MemberMemory): string {
  return t('memoryUse', { used: binarySizeText(usedBytes), limit: binarySizeText(limitBytes) })
}

/** Returns the upper edge of each part, the highest first, so that the lower ones cover it. */
function stacked(samples: readonly MemberMemory[]): number[][] {
  return PARTS.map((_part, i) =>
    samples.map((memory) => PARTS.slice(0, i + 1).reduce((sum, part) => sum + memory[part], 0)),
  ).toReversed()
}
