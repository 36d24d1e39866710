/** Shows each member's memory against its limit, divided into its parts. */

import { signal, useSignal, useSignalEffect } from '@preact/signals'
import type { JSX } from 'preact'
import type { MemberMemory, MemberState, MemoryResponse } from '../../api-types.ts'
import { member } from '../cluster-state.ts'
import { sizeText } from '../language.ts'
import { usePolled, type Polled } from '../polled.ts'
import { PollStatus } from '../ui/poll-status.tsx'
import { Clock } from '../ui/time.tsx'
import { Canvas } from './chart.tsx'
import { withSample } from './memory-history.ts'
import { t } from './texts.ts'

const POLL_MS = 2000
/** Each is also the name of a text, and of a colour in cluster.css. */
const PARTS = ['keyBytes', 'clientBytes', 'cacheBytes', 'otherBytes'] as const

const history = signal<readonly MemoryResponse[]>([])

/** Polls the members, and records their responses for the charts. */
export function useMemory(): Polled<MemoryResponse> {
  const polled = usePolled<MemoryResponse>('api/memory', POLL_MS)
  useSignalEffect(() => {
    const { response } = polled.value
    if (response !== undefined) history.value = withSample(history.peek(), response)
  })
  return polled.value
}

export function Memory({ hasCharts = false }: { readonly hasCharts?: boolean }): JSX.Element {
  const polled = useMemory()
  return (
    <section>
      <h2>{t('memoryBytes')}</h2>
      <PollStatus of={polled} />
      <div class="members">
        {history.value.length > 0 &&
          member.value?.members.map((one) => (
            <Card key={one.id} state={one} hasChart={hasCharts} />
          ))}
      </div>
      {hasCharts && <p class="quiet">{t('memoryHelp')}</p>}
    </section>
  )
}

interface CardProps {
  readonly state: MemberState
  readonly hasChart: boolean
}

function Card({ state: { id, name }, hasChart }: CardProps): JSX.Element {
  const pointed = useSignal<number | undefined>(undefined)
  const sample = history.value.find(({ members }, i) => i === pointed.value && id in members)
  const memory = (sample ?? history.value.at(-1))?.members[id]
  return (
    <div class="card chart memory">
      <div class="heading">
        <h3>{name || id}</h3>
        {sample && <Clock time={sample.time} withSeconds />}
      </div>
      {hasChart && history.value.some(({ members }) => id in members) && (
        <Canvas
          label={t('memoryOf', { name: name || id })}
          format={sizeText}
          times={history.value.map(({ time }) => time)}
          series={stacked(id)}
          layers={PARTS.toReversed()}
          pointed={pointed}
        />
      )}
      {memory ? <Parts memory={memory} /> : <p class="quiet">{t('noMemory')}</p>}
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
            {t(part)} {sizeText(memory[part])}
          </li>
        ))}
      </ul>
    </>
  )
}

export function memoryText({ usedBytes, limitBytes }: MemberMemory): string {
  return t('memoryUse', { used: sizeText(usedBytes), limit: sizeText(limitBytes) })
}

/** Returns the upper edge of each part, the highest first, so that the lower ones cover it. */
function stacked(id: string): (number | null)[][] {
  return PARTS.map((_part, i) =>
    history.value.map(({ members: { [id]: memory } }) =>
      memory ? PARTS.slice(0, i + 1).reduce((sum, part) => sum + memory[part], 0) : null,
    ),
  ).toReversed()
}
