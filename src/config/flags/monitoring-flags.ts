/** What the server tells about itself. */

import { logOutputs, oneOf, type Parsed } from '../flag-values.ts'
import { logRotation } from '../log-rotation.ts'
import { BOOLEAN, DURATION, HTTP_URLS, type Flag } from './flag.ts'

const LOG_LEVELS = ['debug', 'info', 'warn', 'error', 'panic', 'fatal'] as const

export const MONITORING_FLAGS = {
  'log-level': {
    placeholder: 'level',
    default: 'info',
    description: LOG_LEVELS.join(', '),
    parse: logLevel,
  },
  'log-outputs': {
    placeholder: 'outputs',
    default: 'default',
    description: 'stderr, stdout or paths of files, separated by commas; default is stderr',
    parse: logOutputs,
  },
  'enable-log-rotation': {
    ...BOOLEAN,
    default: 'false',
    description: 'rename log files that are full, and begin new ones',
  },
  'log-rotation-config-json': {
    placeholder: 'json',
    default:
      '{"maxsize": 100, "maxage": 0, "maxbackups": 0, "localtime": false, "compress": false}',
    description:
      'the size in MiB at which that is, and the days and number of full files that stay, 0 for all',
    parse: logRotation,
  },
  'log-format': {
    placeholder: 'format',
    default: 'auto',
    description: 'json, console, or auto: console on a terminal, json elsewhere',
    parse: oneOf(['auto', 'json', 'console']),
  },
  'warning-apply-duration': {
    ...DURATION,
    default: '100ms',
    description: 'requests that work on the store for longer are logged',
  },
  'warning-unary-request-duration': {
    ...DURATION,
    default: '300ms',
    description: 'requests that take longer in all are logged, with where the time went',
  },
  metrics: {
    placeholder: 'detail',
    default: 'basic',
    description: 'basic, or extensive, which measures how long each call takes',
    parse: oneOf(['basic', 'extensive']),
  },
  'listen-metrics-urls': {
    ...HTTP_URLS,
    description: 'further places to listen for /metrics and /health alone; https needs --cert-file',
  },
} as const satisfies Readonly<Record<string, Flag<unknown>>>

/** As Go's logger takes them: `INFO` and `warning` too. */
function logLevel(text: string): Parsed<(typeof LOG_LEVELS)[number]> {
  const level = text.toLowerCase()
  return oneOf(LOG_LEVELS)(level === 'warning' ? 'warn' : level)
}
