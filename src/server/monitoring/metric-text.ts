/**
 * Renders a metric in Prometheus's text format. prom-client escapes and joins all labels again at
 * each scrape, which takes most of its time. Here a set of labels is formatted once.
 */

import type { Labels, Sample } from './plain-metric.ts'

export interface MetricValues {
  readonly name: string
  readonly help: string
  readonly type: string
  readonly values: readonly Sample[]
}

const labelTexts = new WeakMap<Labels, string>()

export function metricText({ name, help, type, values }: MetricValues): string {
  let text = `# HELP ${name} ${escaped(help)}\n# TYPE ${name} ${type}`
  for (const { metricName = name, labels, value } of values) {
    text += `\n${metricName}${labelTexts.get(labels) ?? labelText(labels)} ${valueText(value)}`
  }
  return text
}

function labelText(labels: Labels): string {
  const pairs = Object.keys(labels).map(
    (name) => `${name}="${escaped(String(labels[name])).replaceAll('"', '\\"')}"`,
  )
  const text = pairs.length === 0 ? '' : `{${pairs.join(',')}}`
  labelTexts.set(labels, text)
  return text
}

function escaped(text: string): string {
  return /[\\\n]/.test(text) ? text.replaceAll('\\', '\\\\').replaceAll('\n', '\\n') : text
}

function valueText(value: number): string {
  if (Math.abs(value) !== Infinity) return String(value)
  return value > 0 ? '+Inf' : '-Inf'
}
