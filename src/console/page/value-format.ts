/** The formats for viewing and editing a value. */

import { dump, load } from 'js-yaml'
import { fromText, hexDump, toText, type Bytes } from './bytes.ts'
import { compactJson, indentedJson, problemWithJson } from './json-text.ts'

export const FORMATS = ['json', 'yaml', 'text', 'hex'] as const
export type Format = (typeof FORMATS)[number]

/** The value in each format that applies to it. */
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

/** Returns the format to show first. */
export function naturalFormat(views: Views): Format {
  return views.json !== undefined ? 'json' : views.text !== undefined ? 'text' : 'hex'
}

/** Returns the text for the editor. JSON is indented, which makes it easier to edit. */
export function editable(value: Bytes): string | undefined {
  const text = toText(value)
  return text === undefined ? undefined : (indentedJson(text) ?? text)
}

/**
 * Converts the editor's text back to a value. One-line JSON stays on one line, and CRLF line
 * endings, which a text area normalizes, are restored.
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

/** Returns the parse error if the old value was JSON and the new text is not. */
export function jsonWarning(text: string, before: Bytes): string | undefined {
  const old = toText(before)
  if (old === undefined || indentedJson(old) === undefined) return undefined
  return problemWithJson(text)
}

function fromJson(text: string): string {
  return dump(JSON.parse(text), { lineWidth: -1 })
}

/** Returns the text if it is a YAML mapping or list. */
function yamlOf(text: string): string | undefined {
  if (!/^[^\n]*:(\s|$)|^\s*- /m.test(text)) return undefined
  try {
    return typeof load(text) === 'object' ? text : undefined
  } catch {
    return undefined
  }
}
