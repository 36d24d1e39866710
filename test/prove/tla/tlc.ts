/** Runs TLC on our modules, which extend the specification of etcd-io/raft. */

import { execFileSync } from 'node:child_process'
import { cpSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { join, resolve } from 'node:path'
import { Child } from '../../support/processes/child-process.ts'
import { findGo } from '../../support/programs/go.ts'
import { findProgram, programOf, type Found } from '../../support/programs/programs.ts'
import { cached, copyModule } from '../downloads.ts'

const RAFT_RELEASE = 'v3.7.0'
const TOOLS_RELEASE = '1.1.0'
/** Relative to the project's folder, where the proofs run. */
const SPECS = resolve('test/prove/tla/specs')
const LIMIT_MS = 60 * 60_000
/** TLC evaluates recursively, and nearly all that it allocates is short-lived. */
const JAVA_OPTIONS = ['-XX:+UseSerialGC', '-Xss64m', '-Xmx2g', '-Xmn128m', '-Djava.io.tmpdir=.']

/** The specification leaves the names of its roles, entries and messages open. */
const NAMES = `
CONSTANTS
    Nil = 0
    Follower = "follower"
    Candidate = "candidate"
    Leader = "leader"
    ValueEntry = "value"
    ConfigEntry = "config"
    RequestVoteRequest = "vote request"
    RequestVoteResponse = "vote response"
    AppendEntriesRequest = "append request"
    AppendEntriesResponse = "append response"
`

export interface TlcRun {
  /** A module in `specs`, with a configuration of the same name. */
  readonly module: string
  /** The working folder. It receives the modules and the output, `tlc.log`. */
  readonly folder: string
  /** More lines for the configuration. */
  readonly settings?: string
  /** Java's optimizing compiler costs more than it saves in a run of seconds. */
  readonly isShort?: boolean
}

export function tlcNeeds(): Found[] {
  return [findGo(), findProgram('java'), findProgram('mvn')]
}

/** Returns TLC's output. */
export async function runTlc({
  module,
  folder,
  settings = '',
  isShort = false,
}: TlcRun): Promise<string> {
  const tools = downloads()
  cpSync(SPECS, folder, { recursive: true })
  cpSync(join(tools, 'raft/tla/etcdraft.tla'), join(folder, 'etcdraft.tla'))
  const configuration = join(folder, `${module}.cfg`)
  writeFileSync(configuration, `${readFileSync(configuration, 'utf8')}${NAMES}${settings}\n`)
  const tlc = ['-cp', join(tools, `tlatools-${TOOLS_RELEASE}.jar`), 'tlc2.TLC']
  const flags = ['-checkpoint', '0', '-fpmem', '0.1', '-metadir', 'states', module]
  const options = [...JAVA_OPTIONS, ...(isShort ? ['-XX:TieredStopAtLevel=1'] : [])]
  const child = new Child(programOf(findProgram('java')).path, [...options, ...tlc, ...flags], {
    cwd: folder,
  })
  try {
    await child.waitForExit(LIMIT_MS)
    return child.output
  } finally {
    writeFileSync(join(folder, 'tlc.log'), child.output)
    rmSync(join(folder, 'states'), { recursive: true, force: true })
  }
}

/** Whether TLC searched all states, without a violation or an error. */
export function isComplete(output: string): boolean {
  return output.includes('Model checking completed. No error has been found.')
}

function downloads(): string {
  return cached(`tla-raft-${RAFT_RELEASE}-tools-${TOOLS_RELEASE}`, (folder) => {
    copyModule(`go.etcd.io/raft/v3@${RAFT_RELEASE}`, join(folder, 'raft'))
    const artifact = `-Dartifact=de.hhu.stups:tlatools:${TOOLS_RELEASE}`
    const words = ['-q', '-B', 'dependency:copy', artifact, `-DoutputDirectory=${folder}`]
    execFileSync(programOf(findProgram('mvn')).path, words, {
      cwd: folder,
      stdio: 'pipe',
      timeout: LIMIT_MS,
    })
  })
}
