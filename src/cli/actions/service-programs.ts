/** `quorate service run` and `register`: keep a program registered while it is healthy. */

import { hostname } from 'node:os'
import { UsageError } from '../../base/usage-error.ts'
import { EtcdClient, type ClientOptions } from '../../client/etcd-client.ts'
import { sleep } from '../../client/signals.ts'
import { isHost, joinNames, readHostName } from '../../discovery/dns-name.ts'
import { keyOfInstance } from '../../discovery/service-instance.ts'
import { parseTags } from '../../discovery/service-tags.ts'
import {
  checkOfCommand,
  checkOfUrl,
  type HealthCheck,
} from '../../discovery/client/health-check.ts'
import { HealthMonitor } from '../../discovery/client/health-monitor.ts'
import { localAddress } from '../../discovery/client/local-address.ts'
import { Registration } from '../../discovery/client/registration.ts'
import type { Invocation } from '../command-spec.ts'
import { warn } from '../output.ts'
import { withInterruption } from './interruption.ts'
import { SupervisedProgram } from '../../supervision/supervised-program.ts'
import { hasTerminal } from '../../supervision/terminal.ts'

interface ServiceFlags {
  readonly name: string
  readonly port: number
  readonly host?: string
  readonly id?: string
  readonly zone: string
  readonly ttl: number
  readonly weight?: number
  readonly tag?: readonly string[]
  readonly meta?: readonly string[]
  readonly check?: string
  readonly checkCommand?: string
  readonly interval: number
  readonly timeout: number
  readonly successBeforePassing: number
  readonly failuresBeforeCritical: number
}

interface RunFlags extends ServiceFlags {
  readonly drain?: number
}

export async function run({
  args: [command],
  flags,
  options,
}: Invocation<[string[]], RunFlags>): Promise<number> {
  const service = listedService(options, flags)
  const program = new SupervisedProgram(command, {
    commandName: 'service run',
    hasInput: true,
    onStart: service.begin,
    // A program may prompt on /dev/tty, but a drain must keep Ctrl-C from it.
    keepsTerminal: flags.drain === undefined && hasTerminal(),
    // Unlist first, so that no client is sent to a program that is about to exit.
    beforeStop: (hurry) => service.close().then(() => drain(flags.drain ?? 0, hurry)),
  })
  try {
    return await program.exitCode
  } finally {
    await service.close()
    await program.close()
  }
}

async function drain(durationMs: number, hurry: AbortSignal): Promise<void> {
  if (durationMs === 0 || hurry.aborted) return
  warn(`quorate: draining for ${durationMs / 1000}s; a second signal stops the program now`)
  await sleep(durationMs, hurry)
}

export async function register({ flags, options }: Invocation<[], ServiceFlags>): Promise<void> {
  const service = listedService(options, flags)
  service.begin()
  await withInterruption((interrupted) => interrupted.then(service.close), 'SIGHUP')
}

/** Throws if the flags are invalid. */
function listedService(options: ClientOptions, flags: ServiceFlags): ListedService {
  const { name: service, port, weight, zone, ttl } = flags
  let { host = '' } = flags
  if (host !== '' && !isHost(host))
    throw new UsageError(`"${host}" is not an address or a host name`)
  const id = flags.id ?? `${hostname()}-${port}`
  const tagged = parseTags(flags.tag, flags.meta)
  const check = checkOf(flags)
  const report = (text: string): void => warn(`quorate: ${service}/${id} ${text}`)
  const instance = {
    key: keyOfInstance(service, id, zone),
    fields: async () => {
      host ||= await localAddress(options, port, (problem) => report(`${problem}; pass --host`))
      return { host, port, weight, ...tagged }
    },
  }
  if (readHostName(joinNames(service, zone)) === undefined) {
    report('cannot be found in DNS, where names have only letters, digits, - and _')
  }
  const registration = new Registration(new EtcdClient(options), instance, ttl, {
    onListed: (isListed) =>
      report(isListed ? `is listed at ${host}:${port}` : 'is no longer listed'),
    onDisabled: (isDisabled) =>
      report(isDisabled ? 'is disabled, so clients do not find it' : 'is enabled again'),
    onProblem: (reason) => report(`has a problem: ${reason}`),
  })
  if (check === undefined) {
    return { begin: () => void registration.list(), close: () => registration.close() }
  }
  const { interval: intervalMs, timeout: timeoutMs, ...thresholds } = flags
  const monitor = new HealthMonitor(check, { intervalMs, timeoutMs, ...thresholds }, (result) => {
    const { status, output } = result
    report(status === 'passing' ? 'passes its check' : `fails its check: ${output}`)
    return registration.follow(result)
  })
  return {
    begin: () => void monitor.start(),
    close: () => {
      monitor.stop()
      return registration.close()
    },
  }
}

interface ListedService {
  /** Starts the health checks and lists the program while they pass. */
  readonly begin: () => void
  readonly close: () => Promise<void>
}

function checkOf({ check, checkCommand }: ServiceFlags): HealthCheck | undefined {
  if (check !== undefined && checkCommand !== undefined) {
    throw new UsageError('--check and --check-command cannot be used together')
  }
  // An unset variable must not make every check pass.
  if (checkCommand?.trim() === '') throw new UsageError('--check-command is empty')
  if (checkCommand !== undefined) return checkOfCommand(checkCommand)
  return check === undefined ? undefined : checkOfUrl(check)
}
