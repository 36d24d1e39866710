/**
 * `npm run generate:deploy`: writes the files of deploy that derive from others, and sets the
 * chart's version to the package's. Needs helm.
 */

import { readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { MANIFEST, output } from './release/tools.mjs'
import { fail, ROOT } from './setup.mjs'

const CHART = 'deploy/helm/quorate'
const ALERTS = 'deploy/prometheus/alerts.yaml'
const MANIFEST_HEADER = `#
# Three members with a volume each. Clients in the same namespace use http://quorate:2379.
# Build the image from deploy/docker/Dockerfile, push it to your registry, and name it below.
#
#   kubectl apply -f deploy/kubernetes/quorate.yaml
`

const read = (path) => readFileSync(join(ROOT, path), 'utf8')
const write = (path, text) => writeFileSync(join(ROOT, path), text)
const notice = (source) => `# Generated from ${source} by "npm run generate:deploy".\n`

try {
  const chart = read(`${CHART}/Chart.yaml`)
  write(
    `${CHART}/Chart.yaml`,
    chart.replace(/(?<=^(?:version|appVersion): ).*/gm, MANIFEST.version),
  )
  // A chart can read only the files inside its own folder.
  write(`${CHART}/files/alerts.yaml`, notice(ALERTS) + read(ALERTS).replace(/^#.*\n/gm, ''))
  const rendered = output('helm', ['template', 'quorate', CHART]).replace(
    /^(# Source: .*)?\n/gm,
    '',
  )
  write('deploy/kubernetes/quorate.yaml', notice(CHART) + MANIFEST_HEADER + rendered)
} catch (error) {
  fail(error.message)
}
