/** Draws a chart with uPlot. The page loads this module only when it shows one. */

import uPlot from 'uplot'

const SPAN_MS = 300_000
const MINUTE_MS = 60_000
/** Steps that give round labels in KiB, MiB and GiB. */
const BYTE_STEPS = Array.from({ length: 44 }, (_, power) => 2 ** power)

export type PlotSeries = readonly (readonly number[])[]

export interface Plot {
  /** Times are Unix milliseconds. */
  show(times: readonly number[], series: PlotSeries, topBytes?: number): void
  destroy(): void
}

/** `onPoint` receives the index of the value under the pointer, in any of the page's charts. */
export function createPlot(
  box: HTMLElement,
  format: (value: number) => string,
  onPoint: (index: number | undefined) => void,
): Plot {
  // A canvas does not understand CSS variables, so cluster.css resolves them on the box and its
  // children.
  const { color, borderTopColor, outlineColor, textDecorationColor, fontFamily } =
    getComputedStyle(box)
  const layers = [...box.children].map((layer) => {
    const own = getComputedStyle(layer).color
    return layer.matches('.limit')
      ? { stroke: own, width: 1.5, dash: [5, 4] }
      : { fill: own, width: 0 }
  })
  let top: number | undefined
  const styles =
    layers.length > 0 ? layers : [{ stroke: outlineColor, fill: textDecorationColor, width: 1.5 }]
  const axis = {
    stroke: color,
    font: `11px ${fontFamily}`,
    grid: { stroke: borderTopColor, width: 1 },
    ticks: { show: false },
  }
  const size = (): { width: number; height: number } => ({
    width: box.clientWidth,
    height: box.clientHeight,
  })
  const options: uPlot.Options = {
    ...size(),
    ms: 1,
    padding: [8, 16, 0, 0],
    legend: { show: false },
    cursor: { y: false, drag: { x: false, y: false }, sync: { key: 'member' } },
    scales: {
      x: { range: (_plot, _first, last) => [last - SPAN_MS, last] },
      y: {
        range: (_plot, _min, max) =>
          top === undefined ? uPlot.rangeNum(0, Math.max(max, 2), 0.1, true) : [0, 1.1 * top],
      },
    },
    axes: [
      { ...axis, size: 24, incrs: [MINUTE_MS, 2 * MINUTE_MS], space: 40, values: '{HH}:{mm}' },
      {
        ...axis,
        ...(layers.length > 0 && { incrs: BYTE_STEPS }),
        size: 64,
        space: layers.length > 0 ? 20 : 28,
        values: (_plot, ticks) => ticks.map(format),
      },
    ],
    series: [{}, ...styles.map((style) => ({ ...style, points: { show: false } }))],
    hooks: { setCursor: [({ cursor }) => onPoint(cursor.idx ?? undefined)] },
  }
  const plot = new uPlot(options, [[], ...styles.map(() => [])], box)
  const observer = new ResizeObserver(() => plot.setSize(size()))
  observer.observe(box)
  return {
    show: (times, series, topBytes) => {
      top = topBytes
      plot.setData([[...times], ...series.map((values) => [...values])])
    },
    destroy: () => {
      observer.disconnect()
      plot.destroy()
    },
  }
}
