/** The rules about what a member sees of its machine. etcd and releases up to 0.10.0 report none of it. */

import { counted, sizeText } from '../../base/amounts.ts'
import { SHORT_OF_CPU_SHARE, type ClusterFacts, type HostFacts } from './facts.ts'
import { critical, listed, serverName, warning, type Problem, type Rule } from './verdict.ts'

export const cpu = eachHost(({ throttledPercent }, name) => {
  if (throttledPercent < 100 * SHORT_OF_CPU_SHARE) return undefined
  return warning(
    `${name} is short of CPU time: its CPU limit has throttled it in ${throttledPercent}% of the last half minute's periods.`,
    'Remove that limit, or raise it: resources.limits.cpu in Kubernetes, --cpus in Docker, CPUQuota in systemd.',
  )
})

export const files = eachHost(({ lostFiles }, name) => {
  if (lostFiles === 0) return undefined
  return critical(
    `${name} has lost ${counted(lostFiles, 'file')} of its data directory, and will not start again.`,
    'Do not restart it. Run "quorate snapshot save" now, and stop whatever deletes files there, such as a cleanup of *.log. ' +
      'Then replace the affected members, one at a time. Its log names the file.',
  )
})

export const space = eachHost(({ diskFreeBytes, diskReserveBytes }, name) => {
  if (diskFreeBytes >= diskReserveBytes) return undefined
  return warning(
    `The disk of ${name} has only ${sizeText(diskFreeBytes)} free. A member exits when it cannot write its log.`,
    'Enlarge the disk, or free space on it, but delete nothing in the data directory.',
  )
})

export const tlsReloads = eachHost(({ staleTlsPorts }, name) => {
  if (staleTlsPorts.length === 0) return undefined
  return warning(
    `${name} cannot load its TLS files for the ${listed(staleTlsPorts)} port, and still uses earlier ones.`,
    'Its log says why. Correct the files before that certificate expires, and before the member restarts.',
  )
})

function eachHost(judge: (host: HostFacts, name: string) => Problem | undefined): Rule {
  return (facts: ClusterFacts) =>
    facts.servers.flatMap((server) => {
      const host = server.metrics.ok ? server.metrics.value.host : undefined
      return (host && judge(host, serverName(facts, server))) ?? []
    })
}
