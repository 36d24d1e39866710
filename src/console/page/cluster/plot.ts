/** Draws a chart with uPlot. The page loads this module only when it shows one. */

import uPlot from 'uplot'

const SPAN_MS = 300_000
const MINUTE_MS = 60_000

/** Null leaves a gap. */
export type PlotSeries = readonly (readonly (number | null)[])[]

export interface Plot {
  /** Times are Unix milliseconds. */
  show(times: readonly number[], series: PlotSeries): void
  destroy(): void
}

/** `onPoint` receives the index of the value under the pointer, in any of the page's charts. */
export function createPlot(
  box: HTMLElement,
  format: (value: number) => string,
  onPoint: (index: number | undefined) => void,
): Plot {
  // A canvas does not understand CSS variables, so cluster.css resolves them on the box and its children.
  const { color, borderTopColor, outlineColor, textDecorationColor, fontFamily } =
    getComputedStyle(box)
  const layers = [...box.children].map((layer) => ({
    fill: getComputedStyle(layer).color,
    width: 0,
  }))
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
      y: { range: (_plot, _min, max) => uPlot.rangeNum(0, Math.max(max, 2), 0.1, true) },
    },
    axes: [
      { ...axis, size: 24, incrs: [MINUTE_MS, 2 * MINUTE_MS], space: 40, values: '{HH}:{mm}' },
      { ...axis, size: 64, space: 28, values: (_plot, ticks) => ticks.map(format) },
    ],
    series: [{}, ...styles.map((style) => ({ ...style, points: { show: false } }))],
    hooks: { setCursor: [({ cursor }) => onPoint(cursor.idx ?? undefined)] },
  }
  const plot = new uPlot(options, [[], ...styles.map(() => [])], box)
  const observer = new ResizeObserver(() => plot.setSize(size()))
  observer.observe(box)
  return {
    show: (times, series) => plot.setData([[...times], ...series.map((values) => [...values])]),
    destroy: () => {
      observer.disconnect()
      plot.destroy()
    },
  }
}
