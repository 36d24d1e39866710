/** `quorate service run` and `register`: keep a program registered while it is healthy. */

import { spawn, type ChildProcess } from 'node:child_process'
import { once } from 'node:events'
import { constants, hostname } from 'node:os'
import { UsageError } from '../../base/usage-error.ts'
import { EtcdClient, type ClientOptions } from '../../client/etcd-client.ts'
import { isHost, joinNames, readHostName } from '../../discovery/dns-name.ts'
import { keyOfInstance } from '../../discovery/service-instance.ts'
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

interface ServiceFlags {
  readonly name: string
  readonly port: number
  readonly host?: string
  readonly id?: string
  readonly zone: string
  readonly ttl: number
  readonly weight?: number
  readonly check?: string
  readonly checkCommand?: string
  readonly interval: number
  readonly timeout: number
  readonly successBeforePassing: number
  readonly failuresBeforeCritical: number
}

const STOP_SIGNALS = ['SIGINT', 'SIGTERM'] as const
/** A program may survive these: it reloads, reopens its logs, or prints its threads. */
const OTHER_SIGNALS = ['SIGHUP', 'SIGQUIT', 'SIGUSR1', 'SIGUSR2', 'SIGALRM'] as const
const SPAWN_REASONS: Readonly<Record<string, string>> = {
  ENOENT: 'no such program; check its name and PATH',
  EACCES: 'it is not an executable file',
}

export async function run({
  args: [[program = '', ...args]],
  flags,
  options,
}: Invocation<[string[]], ServiceFlags>): Promise<number> {
  const service = listedService(options, flags)
  const child = spawn(program, args, { stdio: 'inherit' })
  // A program that cannot start is never listed.
  await once(child, 'spawn').catch((error: NodeJS.ErrnoException) => {
    throw new Error(`cannot run ${program}: ${SPAWN_REASONS[error.code ?? ''] ?? error.message}`)
  })
  service.begin()
  // Deregister first, so that no client is sent to a program that is about to exit.
  const stop = (signal: NodeJS.Signals): void => {
    void service.close().then(() => child.kill(signal))
  }
  const forward = (signal: NodeJS.Signals): void => void child.kill(signal)
  for (const signal of STOP_SIGNALS) process.on(signal, stop)
  for (const signal of OTHER_SIGNALS) process.on(signal, forward)
  try {
    return await exitCodeOf(child)
  } finally {
    await service.close()
    for (const signal of STOP_SIGNALS) process.off(signal, stop)
    for (const signal of OTHER_SIGNALS) process.off(signal, forward)
  }
}

async function exitCodeOf(child: ChildProcess): Promise<number> {
  const [code, signal] = (await once(child, 'exit')) as [number | null, NodeJS.Signals | null]
  return code ?? 128 + (signal === null ? 0 : constants.signals[signal])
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
  const check = checkOf(flags)
  const report = (text: string): void => warn(`quorate: ${service}/${id} ${text}`)
  const instance = {
    key: keyOfInstance(service, id, zone),
    fields: async () => {
      host ||= await localAddress(options)
      return { host, port, weight }
    },
  }
  if (readHostName(joinNames(service, zone)) === undefined) {
    report('cannot be found in DNS, where names have only letters, digits, - and _')
  }
  const registration = new Registration(new EtcdClient(options), instance, ttl, {
    onListed: (isListed) =>
      report(isListed ? `is listed at ${host}:${port}` : 'is no longer listed'),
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
  if (checkCommand !== undefined) return checkOfCommand(checkCommand)
  return check === undefined ? undefined : checkOfUrl(check)
}
