/** A built server, which has the schema thread, and a way to run commands against it. */

import { afterAll, beforeAll } from 'vitest'
import type { Server } from '../../src/embed.ts'
import { builtEmbed } from '../console/built-embed.ts'
import { PATIENT_TIMEOUTS } from '../support/patience.ts'
import { runInProcess } from './in-process.ts'

export interface Printed {
  readonly code: number | undefined
  readonly out: string
  readonly err: string
}

export interface SettingsBed {
  url(): string
  /** Splits the line at blanks. */
  quorate(line: string, stdin?: string): Promise<Printed>
}

/** The server lasts for the current file or suite. */
export function useSettingsBed(): SettingsBed {
  let server: Server
  beforeAll(async () => {
    server = await builtEmbed().startServer({ bcryptCost: 4 })
  })
  afterAll(() => server.stop())
  const url = (): string => server.endpoints[0]!
  const quorate = async (line: string, stdin = ''): Promise<Printed> => {
    const env = { ...PATIENT_TIMEOUTS, ETCDCTL_ENDPOINTS: url(), NO_COLOR: '', TERM: 'xterm' }
    const { code, stdout, stderr } = await runInProcess(line.split(' '), stdin, env)
    return { code, out: stdout.toString(), err: stderr }
  }
  return { url, quorate }
}
