/**
 * Every name that the last release's manual shows is still in today's manual, or has an upgrade
 * note. `test/docs` checks today's manual against the product.
 */

import { describe, expect, test } from 'vitest'
import { readPage, sectionOf } from '../docs/pages.ts'
import { isMissing, suiteName } from '../support/programs/programs.ts'
import { findRelease, releasedPage } from '../support/programs/releases.ts'

const RELEASE = findRelease()
const FLAG = /(?<=^- `(-\w, )?)--[\w-]+/gm

function matchesOf(pattern: RegExp): (page: string) => string[] {
  return (page) => page.match(pattern) ?? []
}

/** Returns each command, and each of its flags in the form `put --lease`. */
function commandsIn(page: string): string[] {
  return page.split(/^#+ (?:quorate )?/m).flatMap((section) => {
    const flags = matchesOf(FLAG)(section)
    const [title] = section.split('\n', 1) as [string]
    return section.includes('\nUsage:') ? [title, ...flags.map((one) => `${title} ${one}`)] : flags
  })
}

const ROUTE = /(?<=`(GET |POST )?)\/(v3|health|livez|readyz|metrics|version|services|debug)[\w/]*/g
const KINDS = [
  ['commands and their flags', 'command-reference.md', commandsIn],
  ["the server's flags", 'configuration.md', matchesOf(FLAG)],
  ['metrics', 'metrics.md', matchesOf(/\b(quorate|etcd)_\w+/g)],
  ['routes for operators', 'metrics.md', matchesOf(ROUTE)],
  ['routes for services', 'service-discovery.md', matchesOf(ROUTE)],
  ['routes of the JSON API', 'json-gateway.md', matchesOf(ROUTE)],
] as const

describe.skipIf(isMissing(RELEASE))(suiteName("the last release's manual", RELEASE), () => {
  test.for(KINDS)('still holds for %s', ([, page, namesIn]) => {
    const released = namesIn(releasedPage(`docs/${page}`))
    const today = new Set(namesIn(readPage(`docs/${page}`)))
    const notes = sectionOf('CHANGELOG.md', 'Upgrade notes')
    expect(released).not.toEqual([])
    expect(released.filter((name) => !today.has(name) && !notes.includes(name))).toEqual([])
  })
})
