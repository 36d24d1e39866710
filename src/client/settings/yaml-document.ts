/** Parses a YAML value. This file loads on demand, and lets a bundler drop the library's writer. */

import { CORE_SCHEMA, load, mergeTag } from 'js-yaml'

export function parseYamlDocument(text: string): unknown {
  return load(text, { schema: CORE_SCHEMA.withTags(mergeTag) })
}
