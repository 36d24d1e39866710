/**
 * The process around a running server: its log, the signals that end it, and the exit code that
 * tells how it went. command.ts loads it when there is a server to run.
 */

import { basename, relative } from 'node:path'
import { performance } from 'node:perf_hooks'
import type { Logger } from '../base/ports.ts'
import type { Config } from '../config/config.ts'
import { EXPOSED, exposedUrls } from '../config/exposure.ts'
import { openLog, type Log } from '../server/monitoring/logger.ts'
import { tellSystemd } from '../server/monitoring/readiness.ts'
import { RunningServer } from './running-server.ts'

/**
 * A signal after this time is a second one, which ends the process at once. Before it, one Ctrl-C may
 * come twice: from the terminal to all processes, and once more from the program that started us.
 */
const SECOND_SIGNAL_MS = 300
/** A stop that takes longer is cut short: the log has everything that was acknowledged. */
const STOP_LIMIT_MS = 1900

/** Resolves when the server serves, or has told why it cannot. */
export async function runServer(config: Config, warnings: readonly string[]): Promise<void> {
  const opened = openLog({
    level: config.logLevel,
    format: config.logFormat,
    outputs: config.logOutputs,
    auditOutputs: config.auth.auditOutputs,
    rotation: config.logRotation,
    isTerminal: (stream) => process[stream].isTTY,
    noColor: (process.env['NO_COLOR'] ?? '') !== '',
  })
  if (!opened.ok) {
    process.stderr.write(`${opened.message}\n`)
    process.exitCode = 1
    return
  }
  for (const warning of warnings) opened.log.logger('server').warn(warning)
  await run(config, opened.log)
}

async function run(config: Config, log: Log): Promise<void> {
  // What is written from here on belongs to this user alone, LevelDB's files too.
  process.umask(0o077)
  const logger = log.logger('server')
  const end = (message: string, error?: unknown): never => {
    logger.error(message, error instanceof Error ? { error } : {})
    if (!isShownOnStderr(config)) process.stderr.write(`${message}\n`)
    log.close()
    process.exit(1)
  }
  // What nobody expected is a bug or a broken invariant: going on could make it worse.
  process.on('uncaughtException', (error) => end('the server ends on an unexpected error', error))
  process.on('unhandledRejection', (error) => end('the server ends on an unexpected error', error))
  const ending = new Ending(logger, log)
  const started = await RunningServer.start(config, log, {
    onFatal: (error) => end(error.message),
    onRemoved: () => ending.begin(),
  })
  if (!started.ok) {
    end(started.message)
    return
  }
  ending.server = started.server
  tellSystemd(process.env, logger)
  const { config: bound, server } = started.server
  const urls = exposedUrls(bound, server.isAuthEnabled)
  if (urls.length > 0) logger.warn(EXPOSED, { urls })
  const isReadByPerson = process.stderr.isTTY && config.logFormat !== 'json'
  if (isReadByPerson) printFirstSteps(bound, (text) => process.stderr.write(text))
}

/** Says what to try next, to a person who has just started a server on a terminal. */
function printFirstSteps(config: Config, write: (text: string) => void): void {
  const url = config.advertiseClientUrls[0]?.href ?? ''
  const endpoint = url.replace('//localhost:', '//127.0.0.1:')
  const option = endpoint === 'http://127.0.0.1:2379' ? '' : ` --endpoints ${endpoint}`
  const program = ownCommand(process.argv[1] ?? '')
  write(`
  Try next, in another terminal:

    ${program}${option} put hello world
    ${program}${option} get hello
    curl ${endpoint}/health

`)
}

/** How the person has called the program at `path`, for the next time. */
function ownCommand(path: string): string {
  if (basename(path) !== 'quorate') {
    const near = relative(process.cwd(), path)
    return `node ${near.length < path.length ? near : path}`
  }
  return path.includes('node_modules') ? 'npx quorate' : 'quorate'
}

/** People look at stderr for the reason why a server ended. */
function isShownOnStderr({ logOutputs, logLevel }: Config): boolean {
  return logOutputs.includes('stderr') && logLevel !== 'panic' && logLevel !== 'fatal'
}

/**
 * How the process ends in good order. Listens for signals from now on: while the member starts
 * there is nothing to stop, because it has acknowledged nothing.
 */
class Ending {
  /** To be set when it has started. */
  server: RunningServer | undefined
  readonly #logger: Logger
  readonly #log: Log
  #sinceMs: number | undefined

  constructor(logger: Logger, log: Log) {
    this.#logger = logger
    this.#log = log
    process.on('SIGTERM', (signal) => this.#onSignal(signal))
    process.on('SIGINT', (signal) => this.#onSignal(signal))
    // Without a listener Node opens its debugger at the second one.
    process.on('SIGHUP', (signal) => this.#onRotated(signal))
    process.on('SIGUSR1', (signal) => this.#onRotated(signal))
  }

  begin(): void {
    if (this.#sinceMs !== undefined) return
    this.#sinceMs = performance.now()
    setTimeout(() => this.#end(), STOP_LIMIT_MS)
    if (this.server === undefined) this.#end()
    else void this.server.stop().then(() => this.#end())
  }

  /** The program that renames the log files says so; a terminal says that it is being closed. */
  #onRotated(signal: NodeJS.Signals): void {
    if (signal === 'SIGHUP' && process.stdin.isTTY) {
      this.#onSignal(signal)
      return
    }
    this.#log.reopen()
    this.#logger.info('received signal; opened the log files again', { signal })
  }

  #onSignal(signal: NodeJS.Signals): void {
    if (this.#sinceMs !== undefined) {
      if (performance.now() - this.#sinceMs > SECOND_SIGNAL_MS) process.exit(1)
      return
    }
    this.#logger.info('received signal; shutting down', { signal })
    this.begin()
  }

  #end(): void {
    this.#logger.info('server stopped')
    this.#log.close()
    process.exit(0)
  }
}
