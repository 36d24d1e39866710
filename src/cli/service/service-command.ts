/** `quorate service run | register | list | watch`: service discovery from the command line. */

import { Command } from 'commander'
import { splitCommand } from '../command-name.ts'
import { register, registerCommand, runCommand, runProgram } from '../actions/service-programs.ts'
import { list, listCommand, watch, watchCommand } from '../actions/service-search.ts'

const USAGE = `quorate service run --name web --port 80 --check http://127.0.0.1/ -- PROGRAM…
quorate service register --name db --port 5432 --check tcp://127.0.0.1:5432
quorate service list [NAME]
quorate service watch [NAME]

Each has --help.
`
const RUN: Readonly<Record<string, (words: readonly string[]) => Promise<number>>> = {
  run: runProgram,
  register,
  list,
  watch,
}

export function serviceCommand(): Command {
  const group = new Command('service')
  for (const one of [runCommand, registerCommand, listCommand, watchCommand])
    group.addCommand(one())
  return group
}

export async function runService(words: readonly string[]): Promise<number> {
  const { name: unknown, rest } = splitCommand(words, Object.keys(RUN))
  const run = Object.entries(RUN).find(([name]) => name === unknown)?.[1]
  if (run !== undefined) return run(rest)
  const wantsHelp = words.includes('--help') || words.includes('-h')
  if (!wantsHelp && unknown !== undefined) {
    process.stderr.write(`Error: there is no "quorate service ${unknown}"\n`)
  }
  ;(wantsHelp ? process.stdout : process.stderr).write(USAGE)
  return wantsHelp ? 0 : 2
}
