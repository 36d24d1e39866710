/** A real Prometheus with the manual's configuration and the alerts that we ship. */

import { copyFileSync, mkdirSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { Child } from '../../test/support/processes/child-process.ts'
import { freePort } from '../../test/support/processes/free-port.ts'
import { untilEventually } from '../../test/support/until.ts'
import type { Cleanup } from '../storm/cleanup.ts'
import { block } from './manual.ts'
import type { Site } from './site.ts'
import type { AlertRecord, AlertSeries } from './alert-verdict.ts'

/** Shorter than the default of a minute, so that a brief state is seen too. */
const INTERVAL_SECONDS = 5
const GLOBAL = `global: { scrape_interval: ${INTERVAL_SECONDS}s, evaluation_interval: ${INTERVAL_SECONDS}s }\n`

interface Series {
  readonly metric: Readonly<Record<string, string>>
  /** Pairs of Unix seconds and a value. */
  readonly values: readonly (readonly [number, string])[]
}

interface RuleGroup {
  readonly rules: readonly { readonly name: string; readonly health: string }[]
}

export class Prometheus {
  readonly #url: string

  private constructor(url: string) {
    this.#url = url
  }

  /** Resolves once it has scraped three members. */
  static async start(program: string, site: Site, cleanup: Cleanup): Promise<Prometheus> {
    const cwd = join(site.folder, 'prometheus')
    mkdirSync(cwd)
    copyFileSync('deploy/prometheus/alerts.yaml', join(cwd, 'alerts.yaml'))
    const settings = GLOBAL + site.address(block('production', '5. Add alerts'))
    writeFileSync(join(cwd, 'prometheus.yml'), settings)
    const address = `127.0.0.1:${await freePort()}`
    const flags = ['--config.file=prometheus.yml', '--storage.tsdb.path=data']
    const child = new Child(program, [...flags, `--web.listen-address=${address}`], { cwd })
    cleanup.add(() => {
      child.signal('SIGKILL')
      site.log('prometheus', child.output)
    })
    const prometheus = new Prometheus(`http://${address}`)
    const isScraping = async (): Promise<boolean> =>
      (await prometheus.#query('up == 1')).length === 3
    await untilEventually('Prometheus scrapes all members', isScraping)
    return prometheus
  }

  /** Returns the names of the alerts that fire now. */
  async firing(): Promise<string[]> {
    const series = await this.#query('ALERTS{alertstate="firing"}')
    return series.map(({ metric }) => metric['alertname']!)
  }

  /** Returns every evaluation since a time at which an alert was pending or firing. */
  async record(sinceMs: number): Promise<AlertRecord> {
    const seconds = Math.ceil((Date.now() - sinceMs) / 1000)
    const alerts = (await this.#query(`ALERTS[${seconds}s]`)).map(
      ({ metric, values }): AlertSeries => ({
        name: metric['alertname']!,
        isFiring: metric['alertstate'] === 'firing',
        timesMs: values.map(([time]) => time * 1000),
      }),
    )
    const scrapes = await this.#query(`up[${seconds}s]`)
    const { groups } = await this.#get<{ groups: RuleGroup[] }>('rules')
    const rules = groups.flatMap((group) => group.rules)
    return {
      alerts,
      rules: rules.length,
      brokenRules: rules.filter(({ health }) => health !== 'ok').map(({ name }) => name),
      scrapedShares: scrapes.map(({ values }) => (values.length * INTERVAL_SECONDS) / seconds),
    }
  }

  async #query(query: string): Promise<Series[]> {
    const path = `query?query=${encodeURIComponent(query)}`
    return (await this.#get<{ result: Series[] }>(path)).result
  }

  async #get<Data>(path: string): Promise<Data> {
    const signal = AbortSignal.timeout(10_000)
    const response = await fetch(`${this.#url}/api/v1/${path}`, { signal })
    if (!response.ok) throw new Error(`Prometheus: ${await response.text()}`)
    return ((await response.json()) as { data: Data }).data
  }
}
