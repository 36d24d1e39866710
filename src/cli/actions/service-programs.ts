/** `quorate service run` and `register`: keep a program registered while it is healthy. */

import { spawn, type ChildProcess } from 'node:child_process'
import { once } from 'node:events'
import { constants, hostname } from 'node:os'
import { InvalidArgumentError, Option, type Command } from 'commander'
import { EtcdClient, type ClientOptions } from '../../client/etcd-client.ts'
import { isHost } from '../../discovery/dns-name.ts'
import { DEFAULT_ZONE, keyOfInstance } from '../../discovery/service-instance.ts'
import {
  clientCommand,
  parseDuration,
  parseTimeout,
  parseWholeNumber,
  runClientCommand,
  UsageError,
} from '../client-command.ts'
import { checkOfCommand, checkOfUrl, type Check } from '../../discovery/client/health-check.ts'
import { HealthMonitor } from '../../discovery/client/health-monitor.ts'
import { localAddress } from '../../discovery/client/local-address.ts'
import { Registration } from '../../discovery/client/registration.ts'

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

const SIGNALS = ['SIGINT', 'SIGTERM', 'SIGHUP'] as const
const SPAWN_REASONS: Readonly<Record<string, string>> = {
  ENOENT: 'no such program; check its name and PATH',
  EACCES: 'it is not an executable file',
}

export function runCommand(): Command {
  return withServiceFlags(
    clientCommand(
      'service run',
      'Runs a program, and lists it as a service while it runs and its check passes.',
    ),
  ).argument('<program...>', 'the program and its arguments, after --')
}

export function runProgram(words: readonly string[]): Promise<number> {
  const command = runCommand()
  return runClientCommand(command, words, async (options, [program = '', ...args]) => {
    const service = listedService(options, command.opts<ServiceFlags>())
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
    for (const signal of SIGNALS) process.on(signal, stop)
    try {
      return await exitCodeOf(child)
    } finally {
      for (const signal of SIGNALS) process.off(signal, stop)
      await service.close()
    }
  })
}

async function exitCodeOf(child: ChildProcess): Promise<number> {
  const [code, signal] = (await once(child, 'exit')) as [number | null, NodeJS.Signals | null]
  return code ?? 128 + (signal === null ? 0 : constants.signals[signal])
}

export function registerCommand(): Command {
  return withServiceFlags(
    clientCommand(
      'service register',
      'Lists an already running program as a service until this command is stopped.',
    ),
  )
}

export function register(words: readonly string[]): Promise<number> {
  const command = registerCommand()
  return runClientCommand(command, words, async (options) => {
    const service = listedService(options, command.opts<ServiceFlags>())
    service.begin()
    await new Promise<void>((resolve) => {
      for (const signal of SIGNALS) process.once(signal, () => resolve())
    })
    await service.close()
    return 0
  })
}

/** Throws if the flags are invalid. */
function listedService(options: ClientOptions, flags: ServiceFlags): ListedService {
  const { name: service, port, weight, zone, ttl } = flags
  let { host = '' } = flags
  if (host !== '' && !isHost(host))
    throw new UsageError(`"${host}" is not an address or a host name`)
  const id = flags.id ?? `${hostname()}-${port}`
  const check = checkOf(flags)
  const report = (text: string): void =>
    void process.stderr.write(`quorate: ${service}/${id} ${text}\n`)
  const instance = {
    key: keyOfInstance(service, id, zone),
    fields: async () => {
      host ||= await localAddress(options)
      return { host, port, weight }
    },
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

function checkOf({ check, checkCommand }: ServiceFlags): Check | undefined {
  if (check !== undefined && checkCommand !== undefined) {
    throw new UsageError('--check and --check-command cannot be used together')
  }
  if (checkCommand !== undefined) return checkOfCommand(checkCommand)
  return check === undefined ? undefined : checkOfUrl(check)
}

function withServiceFlags(command: Command): Command {
  return command
    .requiredOption('--name <name>', 'service name: web is web.skydns.local in DNS')
    .requiredOption('--port <number>', 'port that the program listens on', parsePort)
    .option(
      '--host <address>',
      'address that clients connect to (default: this machine, as the server sees it)',
    )
    .option('--id <text>', 'instance id, unique within the service (default: host name and port)')
    .option('--zone <name>', 'DNS zone of the service', DEFAULT_ZONE)
    .option('--weight <number>', 'share of traffic relative to other instances', parseWholeNumber)
    .addOption(
      new Option('--ttl <duration>', 'how long the instance stays listed if this machine dies')
        .argParser((text) => Math.ceil(parseDuration(text) / 1000))
        .default(15, '15s'),
    )
    .option(
      '--check <url>',
      'http(s)://…, tcp://host:port or grpc(s)://host:port; listed while it responds',
    )
    .option('--check-command <line>', 'shell command; listed while it exits with 0')
    .addOption(duration('--interval <duration>', 'time between checks', 10_000, '10s'))
    .addOption(duration('--timeout <duration>', 'time limit for a check', 10_000, '10s'))
    .option(
      '--success-before-passing <count>',
      'consecutive successes needed to list it',
      parseWholeNumber,
      1,
    )
    .option(
      '--failures-before-critical <count>',
      'consecutive failures needed to remove it',
      parseWholeNumber,
      1,
    )
}

function duration(flags: string, text: string, value: number, shown: string): Option {
  return new Option(flags, text).argParser(parseTimeout).default(value, shown)
}

function parsePort(text: string): number {
  const value = parseWholeNumber(text)
  if (value > 0 && value <= 65535) return value
  throw new InvalidArgumentError('It is not a port.')
}
