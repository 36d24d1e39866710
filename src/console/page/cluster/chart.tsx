/**
 * A chart of one value per second. The caption shows the value under the pointer, or the latest.
 */

import { useSignal, type Signal } from '@preact/signals'
import type { JSX } from 'preact'
import { useEffect, useRef } from 'preact/hooks'
import { isDark } from '../frame/preferences.ts'
import { language } from '../language.ts'
import { useLoaded } from '../loaded.ts'
import { Loading } from '../ui/loading.tsx'
import { Problem } from '../ui/problem.tsx'
import { Clock } from '../ui/time.tsx'
import type * as Plots from './plot.ts'

interface ChartProps {
  readonly title: string
  readonly help: string
  readonly format: (value: number) => string
  /** Oldest first. */
  readonly values: readonly number[]
  /** The time of each value, in Unix milliseconds. */
  readonly times: readonly number[]
}

export function Chart({ title, help, format, values, times }: ChartProps): JSX.Element {
  const pointed = useSignal<number | undefined>(undefined)
  const value = values.at(pointed.value ?? -1)
  return (
    <figure class="card chart">
      <figcaption>
        <div class="heading">
          <h3>{title}</h3>
          <span>
            {pointed.value !== undefined && (
              <Clock time={times[pointed.value] ?? null} withSeconds />
            )}
            <strong>{value === undefined ? '–' : format(value)}</strong>
          </span>
        </div>
        <p class="quiet">{help}</p>
      </figcaption>
      <Canvas label={title} format={format} times={times} series={[values]} pointed={pointed} />
    </figure>
  )
}

interface CanvasProps extends Pick<ChartProps, 'format' | 'times'> {
  readonly label: string
  readonly series: Plots.PlotSeries
  /**
   * The class that colors each series, if there are several. `limit` is a line, and the others are
   * areas.
   */
  readonly layers?: readonly string[]
  /** The highest value to make room for, if the values are bytes. */
  readonly topBytes?: number
  /** Receives the index of the time under the pointer. */
  readonly pointed: Signal<number | undefined>
}

export function Canvas({
  label,
  format,
  times,
  series,
  layers,
  topBytes,
  pointed,
}: CanvasProps): JSX.Element {
  const box = useRef<HTMLDivElement>(null)
  const library = useSignal<typeof Plots | undefined>(undefined)
  const error = useSignal<unknown>(undefined)
  const plot = useSignal<Plots.Plot | undefined>(undefined)

  useLoaded(async () => void (library.value = await import('./plot.ts')), error, [])
  useEffect(() => {
    if (box.current === null) return undefined
    const created = library.value?.createPlot(box.current, format, (at) => (pointed.value = at))
    plot.value = created
    return () => created?.destroy()
  }, [library.value, isDark.value, language.value])
  useEffect(() => plot.value?.show(times, series, topBytes), [plot.value, times])

  return (
    <>
      <Problem error={error.value} />
      {library.value === undefined && error.value === undefined && <Loading />}
      <div ref={box} class="plot" role="img" aria-label={label}>
        {layers?.map((name) => (
          <span key={name} class={name} />
        ))}
      </div>
    </>
  )
}
