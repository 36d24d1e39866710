/** The forms in which a value can be looked at, and the one in which it is changed. */

import { dump, load } from 'js-yaml'
import { fromText, hexDump, toText, type Bytes } from './bytes.ts'
import { compactJson, indentedJson, problemWithJson } from './json-text.ts'

export const FORMATS = ['json', 'yaml', 'text', 'hex'] as const
export type Format = (typeof FORMATS)[number]

/** What each form shows; a form that does not fit the value is missing. */
export type Views = Readonly<Partial<Record<Format, string>>>

/** Numbers that JavaScript would round. */
const LONG_NUMBER = /[\d.]{16}/

export function viewsOf(value: Bytes): Views {
  const hex = hexDump(value)
  const text = toText(value)
  if (text === undefined) return { hex }
  const json = indentedJson(text)
  const yaml =
    json === undefined ? yamlOf(text) : LONG_NUMBER.test(text) ? undefined : fromJson(text)
  return {
    ...(json !== undefined && { json }),
    ...(yaml !== undefined && { yaml }),
    text,
    hex,
  }
}

/** The one to begin with. */
export function naturalFormat(views: Views): Format {
  return views.json !== undefined ? 'json' : views.text !== undefined ? 'text' : 'hex'
}

/** What to put into an editor: JSON is easier to change with its lines. */
export function editable(value: Bytes): string | undefined {
  const text = toText(value)
  return text === undefined ? undefined : (indentedJson(text) ?? text)
}

/**
 * The value that an editor's text stands for: JSON that was in one line goes back into one, and lines
 * end as they did, which a text area does not tell.
 */
export function fromEditor(text: string, before: Bytes): Bytes {
  if (withPlainBreaks(text) === withPlainBreaks(editable(before) ?? '')) return before
  const old = toText(before) ?? ''
  const wasInOneLine = compactJson(old) !== undefined && !old.trim().includes('\n')
  const compact = wasInOneLine ? compactJson(text) : undefined
  if (compact !== undefined) return fromText(compact)
  const isFromWindows = /\r\n/.test(old) && !/(^|[^\r])\n/.test(old)
  return fromText(isFromWindows ? withPlainBreaks(text).replaceAll('\n', '\r\n') : text)
}

function withPlainBreaks(text: string): string {
  return text.replaceAll(/\r\n?/g, '\n')
}

/** Why a text is not what its key had before; undefined when there is nothing to say. */
export function doubtAbout(text: string, before: Bytes): string | undefined {
  const old = toText(before)
  if (old === undefined || indentedJson(old) === undefined) return undefined
  return problemWithJson(text)
}

function fromJson(text: string): string {
  return dump(JSON.parse(text), { lineWidth: -1 })
}

/** The text itself when it is a YAML document with more to it than one word. */
function yamlOf(text: string): string | undefined {
  if (!/^[^\n]*:(\s|$)|^\s*- /m.test(text)) return undefined
  try {
    return typeof load(text) === 'object' ? text : undefined
  } catch {
    return undefined
  }
}
