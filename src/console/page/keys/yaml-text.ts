/** Checks and writes YAML. With its library, this module is a chunk that is loaded on first use. */

import { dump, loadAll } from 'js-yaml'

/** Returns the parse error, or undefined for valid YAML. */
export function problemWithYaml(text: string): string | undefined {
  try {
    loadAll(text)
    return undefined
  } catch (error) {
    return error instanceof Error ? error.message.split('\n', 1)[0] : String(error)
  }
}

export function yamlOfJson(json: string): string {
  return dump(JSON.parse(json), { lineWidth: -1 })
}
