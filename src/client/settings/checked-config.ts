/** Turns a state of the folders into the program's value, or rejects it. */

import { mergeLayers, type FolderState } from './config-layers.ts'
import type { ConfigSchema } from './config-types.ts'
import { configValue, type ParsedConfig } from './config-value.ts'

export interface CheckedConfig<Value> extends FolderState, Pick<ParsedConfig, 'documents'> {
  readonly value: Value
}

/**
 * A key such as `media-types.json` may hold plain text, so it need not parse. But if it parsed in
 * the `previous` state, an edit has broken a document that the program relies on.
 */
export async function checkedConfig<Value>(
  state: FolderState,
  schema: ConfigSchema<Value> | undefined,
  previous?: CheckedConfig<Value>,
): Promise<CheckedConfig<Value>> {
  const rejection = (reason: string): Error =>
    new Error(`revision ${state.revision} is rejected: ${reason}`)
  const { value, documents } = await configValue(mergeLayers(state.layers))
  for (const [key, form] of documents) {
    const isBroken = form === 'text' && previous?.documents.get(key) === 'parsed'
    if (isBroken) throw rejection(`${key} no longer parses`)
  }
  const result = (await schema?.['~standard'].validate(value)) ?? { value: value as Value }
  if (result.issues === undefined) return { ...state, value: result.value, documents }
  const sentences = result.issues.map(({ message, path = [] }) => {
    const names = path.map((part) => String(typeof part === 'object' ? part.key : part))
    return [names.join('/'), message].filter(Boolean).join(': ')
  })
  throw rejection(sentences.join('; '))
}
