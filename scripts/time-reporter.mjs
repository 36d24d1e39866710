/** A vitest reporter that ends a run with its time for set-up, and its slowest files. */

import { relative } from 'node:path'

const SHOWN_FILES = 30

export class TimeReporter {
  #setUpSeconds

  onTestModuleQueued() {
    this.#setUpSeconds ??= process.uptime()
  }

  /**
   * The files share the cores, so their CPU time says more about their cost than their duration.
   */
  onTestRunEnd(modules) {
    const files = modules.map((module) => ({
      path: relative(process.cwd(), module.moduleId),
      cpuMs: module.meta().cpuMs ?? 0,
      durationMs: module.diagnostic().duration,
    }))
    const totalMs = files.reduce((sum, { cpuMs }) => sum + cpuMs, 0)
    console.log('  CPU s  wall s  slowest files')
    for (const file of files.toSorted((a, b) => b.cpuMs - a.cpuMs).slice(0, SHOWN_FILES))
      console.log(`${cell(file.cpuMs)} ${cell(file.durationMs)}  ${file.path}`)
    console.log(`${cell(totalMs)} ${cell(process.uptime() * 1000)}  all files`)
    console.log(`Set-up took ${Math.round(this.#setUpSeconds ?? 0)} s of that.`)
  }
}

function cell(ms) {
  return (ms / 1000).toFixed(0).padStart(7)
}
