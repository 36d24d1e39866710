/**
 * Keeps the log and the result of each step in a folder for the build, so that a run can resume.
 */

import * as fs from 'node:fs'
import { join } from 'node:path'
import { stripVTControlCharacters } from 'node:util'
import { digestOfProduct, ROOT } from '../setup.mjs'

const BUILDS = join(ROOT, 'dist-bench', 'release-checks')
const KEPT_BUILDS = 5
const NODE = process.versions.node

export class Results {
  build = buildId()
  folder = join(BUILDS, this.build)
  #file = join(this.folder, 'results.json')
  /** The last finished run of each step, by the step's id. */
  #runs = readRuns(this.#file)

  /** Returns the seed with which a step last ran, or else the seed of the build's first step. */
  seedOf(id) {
    return (this.#runs[id] ?? Object.values(this.#runs)[0])?.seed
  }

  /** A saved run counts only if it had the step's present command, and this Node. */
  of({ id, command, summary }) {
    const run = this.#runs[id]
    if (run?.command !== command || run.node !== NODE) return { verdict: 'not run' }
    const log = join(this.folder, run.log)
    if (!fs.existsSync(log)) return { verdict: 'not run' }
    const figures = summary?.(stripVTControlCharacters(fs.readFileSync(log, 'utf8')))
    const isComplete = summary === undefined || figures !== undefined
    const verdict = !run.isOk ? 'FAILED' : isComplete ? 'passed' : 'INCOMPLETE'
    return { ...run, verdict, figures }
  }

  /** Calls `work` with a file descriptor for the log, and saves the run that it resolves with. */
  async record({ id, command, seed }, work) {
    fs.mkdirSync(this.folder, { recursive: true })
    this.#removeOldBuilds()
    const partial = join(this.folder, `${id}.log.part`)
    const descriptor = fs.openSync(partial, 'w')
    const run = await work(descriptor).finally(() => fs.closeSync(descriptor))
    if (buildId() !== this.build)
      throw new Error('the sources changed during the last step, so its result is not saved')
    // A later pass must not overwrite the evidence of a failure.
    const log = run.isOk ? `${id}.log` : `${id}.failed.log`
    fs.renameSync(partial, join(this.folder, log))
    // Another process may have run other checks in the meantime.
    this.#runs = readRuns(this.#file)
    const failures = (this.#runs[id]?.failures ?? 0) + (run.isOk ? 0 : 1)
    this.#runs[id] = { command, seed, node: NODE, ...run, failures, log }
    fs.writeFileSync(partial, `${JSON.stringify(this.#runs, undefined, 2)}\n`)
    fs.renameSync(partial, this.#file)
  }

  #removeOldBuilds() {
    const others = fs
      .readdirSync(BUILDS)
      .filter((name) => name !== this.build)
      .map((name) => join(BUILDS, name))
      .sort((a, b) => fs.statSync(b).mtimeMs - fs.statSync(a).mtimeMs)
    for (const folder of others.slice(KEPT_BUILDS - 1)) fs.rmSync(folder, { recursive: true })
  }
}

function buildId() {
  return digestOfProduct().slice(0, 12)
}

function readRuns(file) {
  try {
    return JSON.parse(fs.readFileSync(file, 'utf8'))
  } catch (error) {
    if (error.code === 'ENOENT') return {}
    throw new Error(`${file} cannot be read; delete it to start over`, { cause: error })
  }
}
