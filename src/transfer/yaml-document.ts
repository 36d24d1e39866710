/** Parses a YAML value. This file loads on demand, and lets a bundler drop the library's writer. */

import { CORE_SCHEMA, load, mergeTag } from 'js-yaml'
import { withLenientBrackets } from '../../transfer/yaml-brackets.ts'

export function parseYamlDocument(text: string): unknown {
  const schema = CORE_SCHEMA.withTags(mergeTag)
  return withLenientBrackets(text, (repaired) => load(repaired, { schema }))
}
