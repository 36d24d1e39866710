/** Removes passwords and tokens from the command line that `ps` shows to every user. */

import { readFileSync, writeFileSync } from 'node:fs'

/** The server also accepts a flag with one dash. */
const SECRET_FLAG =
  /^--?(?:(?:[a-z-]+-)?(?<!no-)password|auth-jwt-token|discovery-token|token-command)$/
const USER_FLAG = /^--?(?:[a-z-]+-)?user$/
/** A title cannot be longer than the original command line, so the mask has one character. */
const MASK = '*'

export function withoutSecrets(words: readonly string[]): string[] {
  return words.map((word, at) => {
    const [, flag, value] = /^(-[^=]+)=(.*)$/s.exec(word) ?? []
    if (flag !== undefined && value !== undefined) return `${flag}=${masked(flag, value)}`
    return masked(words[at - 1] ?? '', word)
  })
}

function masked(flag: string, value: string): string {
  if (SECRET_FLAG.test(flag)) return value && MASK
  if (USER_FLAG.test(flag)) return value.replace(/:.+/s, `:${MASK}`)
  return value.replaceAll(/(?<=:\/\/[^/:@]*:)[^/]+(?=@)/g, MASK)
}

/** Call it after every other read of /proc/self/cmdline. */
export function hideSecretsInTitle(): void {
  const given = process.argv.slice(2)
  const shown = withoutSecrets(given)
  if (shown.every((word, at) => word === given[at])) return
  try {
    const start = readFileSync('/proc/self/cmdline', 'utf8').split('\0')
    const name = readFileSync('/proc/self/comm', 'utf8').trim()
    process.title = [...start.slice(0, -1 - given.length), ...shown].join(' ')
    // A new title also replaces the name that `top` and `pgrep` show.
    writeFileSync('/proc/self/comm', name, { flag: 'r+' })
  } catch {
    // This system has no /proc.
    process.title = ['quorate', ...shown].join(' ')
  }
}
