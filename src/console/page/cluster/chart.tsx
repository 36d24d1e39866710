/** A small chart of a time series, with its latest value. */

import type { JSX } from 'preact'
import { number } from '../language.ts'

/** The chart is this many seconds wide. */
const WIDTH = 300
const HEIGHT = 60

interface ChartProps {
  readonly title: string
  /** Oldest first; the newest is at the right edge. */
  readonly values: readonly number[]
}

export function Chart({ title, values }: ChartProps): JSX.Element {
  const shown = values.slice(-WIDTH)
  const top = scaleOf(Math.max(...shown, 0))
  const start = WIDTH - shown.length
  const points = shown.map((value, i) => `${start + i},${HEIGHT - (value / top) * HEIGHT}`)
  const last = shown.at(-1)
  return (
    <figure class="card">
      <figcaption>
        <span class="quiet">{title}</span>
        <strong>{last === undefined ? '–' : number(rounded(last))}</strong>
      </figcaption>
      <svg viewBox={`0 -2 ${WIDTH} ${HEIGHT + 3}`} preserveAspectRatio="none" role="img">
        <title>{title}</title>
        <line class="rule" x1="0" x2={WIDTH} y1="0" y2="0" />
        <line class="rule" x1="0" x2={WIDTH} y1={HEIGHT} y2={HEIGHT} />
        {points.length > 1 && (
          <>
            <polygon points={`${start},${HEIGHT} ${points.join(' ')} ${WIDTH - 1},${HEIGHT}`} />
            <polyline points={points.join(' ')} />
          </>
        )}
      </svg>
      <span class="scale quiet">{number(top)}</span>
    </figure>
  )
}

/** Rounds up to 1, 2 or 5 times a power of ten. */
function scaleOf(largest: number): number {
  const power = 10 ** Math.floor(Math.log10(Math.max(largest, 1)))
  return ([1, 2, 5, 10].find((step) => step * power >= largest) ?? 10) * power
}

function rounded(value: number): number {
  return value < 10 ? Math.round(value * 10) / 10 : Math.round(value)
}
