/**
 * One server for all tests of a vitest run: `globalSetup: 'quorate/vitest'`. Tests get its address
 * by `inject('etcdEndpoints')`.
 */

import type { TestProject } from 'vitest/node'
import { startServer, type Server } from './embed.ts'

// A module can be augmented only in a file that imports it.
export type { ProvidedContext } from 'vitest'

declare module 'vitest' {
  export interface ProvidedContext {
    /** For a client: `new Etcd3({ hosts: inject('etcdEndpoints') })`. */
    etcdEndpoints: string[]
  }
}

let server: Server | undefined

export async function setup(project: TestProject): Promise<void> {
  server = await startServer()
  project.provide('etcdEndpoints', server.endpoints)
}

export async function teardown(): Promise<void> {
  await server?.stop()
}
