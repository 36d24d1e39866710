/** Runs common calls with OpenStack's Python client, which uses the JSON API. */

import { fileURLToPath } from 'node:url'
import { testTour } from '../support/clients/client-tour.ts'
import { findPython, pythonWith } from '../support/programs/python.ts'

const PROGRAM = fileURLToPath(new URL('./python/gateway.py', import.meta.url))
const CLIENT = 'etcd3gw==2.8.0'
const LIMIT_MS = 120_000

testTour({
  name: 'the Python client etcd3gw',
  need: findPython(),
  prepare: (folder) => [pythonWith(folder, [CLIENT], LIMIT_MS), PROGRAM],
  addressOf: ({ endpoint }) => endpoint,
  limitMs: LIMIT_MS,
  lines: [
    "get: [b'1']",
    "get with more: ['create_revision', 'key', 'mod_revision', 'version']",
    'create: [True, False]',
    'replace: [True, False]',
    'delete: [True, False]',
    'put without a key: Etcd3Exception',
    'watch: 29',
    'watch the past: 29',
    "lease: [[b'leased'], 60, True, []]",
    'revoke again: Etcd3Exception',
    'lock: [True, False, True, True]',
  ],
})
