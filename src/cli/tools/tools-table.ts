/** The commands that measure a cluster or describe this program. */

import type { CommandTable, FlagSpec } from '../syntax/command-spec.ts'

const checks = () => import('./checks.ts')
const about = () => import('./about.ts')

function checkFlags(prefix: string): readonly FlagSpec[] {
  return [
    {
      syntax: '--load <size>',
      help: 'size of the workload',
      choices: ['s', 'm', 'l', 'xl', 'small', 'medium', 'large', 'xLarge'],
      default: 's',
    },
    { syntax: '--prefix <text>', help: 'prefix of the test keys', default: prefix },
    { syntax: '--auto-compact', help: "compact the cluster's whole history afterwards" },
    { syntax: '--auto-defrag', help: 'defragment the endpoints afterwards' },
  ]
}

export const TOOL_COMMANDS: CommandTable = {
  check: {
    summary: 'Measure a cluster under load',
    subcommands: {
      perf: {
        summary: 'Write for a minute, and judge throughput and latency',
        details: 'The loads are 150, 1,000, 8,000 and 15,000 writes per second.',
        flags: checkFlags('/etcdctl-check-perf/'),
        load: async () => (await checks()).perf,
      },
      datascale: {
        summary: 'Write many keys, and print the memory that they use',
        details: 'The loads are 10,000, 100,000, 1,000,000 and 3,000,000 keys of 1 KiB each.',
        flags: checkFlags('/etcdctl-check-datascale/'),
        load: async () => (await checks()).datascale,
      },
    },
  },
  completion: {
    summary: 'Print the script that completes commands, flags and keys in a shell',
    details:
      'Add the line for your shell to its startup file:\n\n' +
      '  source <(quorate completion bash)\n' +
      '  source <(quorate completion zsh)\n' +
      '  quorate completion fish | source',
    args: [{ syntax: '<shell>', help: 'your shell', choices: ['bash', 'zsh', 'fish'] }],
    isExtension: true,
    isOffline: true,
    load: async () => (await import('./completion-scripts.ts')).printScript,
  },
  options: {
    summary: 'List the flags that all commands share',
    isOffline: true,
    load: async () => (await about()).options,
  },
  version: {
    summary: 'Print the version',
    isOffline: true,
    ignoresExtraArgs: true,
    load: async () => (await about()).version,
  },
}
