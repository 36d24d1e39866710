/** A real Prometheus with the alerts that we ship. Only their waits and ranges are shortened. */

import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { readDeployed } from '../../../deploy/files.ts'
import { Child } from '../../../support/processes/child-process.ts'
import { freePort } from '../../../support/processes/free-port.ts'
import type { TestBed } from '../../../support/processes/test-bed.ts'
import { findProgram, programOf } from '../../../support/programs/programs.ts'

export const PROMETHEUS = findProgram('prometheus')

export interface TlsFiles {
  readonly ca_file: string
  readonly cert_file: string
  readonly key_file: string
}

export class QuickPrometheus {
  readonly child: Child
  readonly #address: string

  private constructor(child: Child, address: string) {
    this.child = child
    this.#address = address
  }

  static async start(bed: TestBed, targets: string[], tls: TlsFiles): Promise<QuickPrometheus> {
    const cwd = bed.temporaryDirectory()
    const alerts = readDeployed('prometheus/alerts.yaml')
      .replaceAll(/for: \d+m/g, 'for: 1s')
      .replaceAll(/\[\d+m\]/g, '[3s]')
    const job = { job_name: 'quorate', scheme: 'https', tls_config: tls }
    const settings = {
      global: { scrape_interval: '1s', evaluation_interval: '500ms' },
      rule_files: ['alerts.yaml'],
      scrape_configs: [{ ...job, static_configs: [{ targets }] }],
    }
    writeFileSync(join(cwd, 'alerts.yaml'), alerts)
    writeFileSync(join(cwd, 'prometheus.yml'), JSON.stringify(settings))
    const address = `127.0.0.1:${await freePort()}`
    const child = new Child(
      programOf(PROMETHEUS).path,
      [
        '--config.file=prometheus.yml',
        '--storage.tsdb.path=data',
        `--web.listen-address=${address}`,
      ],
      { cwd },
    )
    return new QuickPrometheus(bed.track(child), address)
  }

  /** Returns the different values of a label in the result of a query, sorted. */
  async labels(query: string, label: string): Promise<string[]> {
    const url = `http://${this.#address}/api/v1/query?query=${encodeURIComponent(query)}`
    const { data } = (await (await fetch(url)).json()) as {
      data: { result: { metric: Record<string, string> }[] }
    }
    return [...new Set(data.result.map(({ metric }) => metric[label] ?? ''))].sort()
  }
}
