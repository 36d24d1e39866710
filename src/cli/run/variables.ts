/** Turns settings into a program's variables. Its errors name keys, and never quote a value. */

import { mergeLayers, type FolderState } from '../../client/settings/config-layers.ts'
import type { Variables } from '../../supervision/program.ts'
import { toText, type Bytes } from '../../transfer/byte-text.ts'
import { nameOf, type FileEntry } from '../../transfer/file-keys.ts'
import { LOGIN_VARIABLES } from '../syntax/global-flags.ts'
import { choosesCode } from './code-variables.ts'

/** Linux limits one `NAME=value`, with its final zero byte, and macOS all of them together. */
const VARIABLE_BYTES = 128 * 1024
const TOTAL_BYTES = 1024 * 1024
const LOGIN = [...LOGIN_VARIABLES, 'ETCDCTL_CERT', 'ETCDCTL_KEY']

/** Keeps this command's login from a program that it starts. */
export const WITHOUT_LOGIN: Variables = Object.fromEntries(LOGIN.map((name) => [name, undefined]))

/** Throws if a setting cannot be a variable. `allowed` names variables that may choose code. */
export function variablesOf({ layers }: FolderState, allowed: readonly string[]): Variables {
  const variables = new Map<string, string | undefined>(LOGIN.map((name) => [name, undefined]))
  const keys = new Map<string, Bytes>()
  let bytes = 0
  for (const entry of mergeLayers(layers)) {
    const name = variableName(entry.key, allowed)
    const rival = keys.get(name)
    if (rival !== undefined) {
      throw new Error(`the keys ${nameOf(rival)} and ${nameOf(entry.key)} would both set ${name}`)
    }
    keys.set(name, entry.key)
    variables.set(name, variableValue(entry))
    bytes += sizeOf(entry)
  }
  if (bytes > TOTAL_BYTES) throw new Error('the settings are over 1 MiB, too much for variables')
  return Object.fromEntries(variables)
}

function variableName(key: Bytes, allowed: readonly string[]): string {
  if (!/^(?!\d)[\w./-]+$/.test(key)) {
    const rule = 'use only ASCII letters, digits and _ . / -, and no digit first'
    throw new Error(`the key ${nameOf(key)} cannot name a variable; ${rule}`)
  }
  const name = key.replaceAll(/\W/g, '_').toUpperCase()
  if (choosesCode(name) && !allowed.includes(name)) {
    const advice = `rename the key, or add --allow-variable ${name}`
    throw new Error(`the key ${nameOf(key)} would set ${name}, which chooses code; ${advice}`)
  }
  return name
}

function variableValue(entry: FileEntry): string {
  const refusal = (reason: string): Error =>
    new Error(`no variable can hold the value of ${nameOf(entry.key)}: ${reason}`)
  const text = toText(entry.value)
  if (text === undefined) throw refusal('it is not UTF-8')
  if (text.includes('\0')) throw refusal('it has a zero byte')
  if (sizeOf(entry) > VARIABLE_BYTES) throw refusal('it is over 128 KiB with its name')
  return text
}

function sizeOf({ key, value }: FileEntry): number {
  return key.length + value.length + '=\0'.length
}
