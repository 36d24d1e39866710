/** Translation and number formatting. */

import { signal } from '@preact/signals'

export { binarySizeText, sizeText } from '../../base/amounts.ts'

export type Language = 'en' | 'zh'

/** `{name}` is a placeholder, and `{count|key|keys}` picks the singular or the plural. */
export type Text = readonly [english: string, chinese: string]
export type Values = Readonly<Record<string, string | number>>

const PLACEHOLDER = /\{(\w+)(?:\|([\w ]+)\|([\w ]+))?\}/g

export const language = signal<Language>('en')

/** Returns a function that picks a text in the current language and fills in its placeholders. */
export function translator<Name extends string>(
  texts: Readonly<Record<Name, Text>>,
): (name: Name, values?: Values) => string {
  return (name, values = {}) => {
    const text = texts[name][language.value === 'en' ? 0 : 1]
    return text.replace(PLACEHOLDER, (mark, key: string, singular?: string, plural?: string) => {
      const value = values[key]
      if (singular !== undefined && plural !== undefined) return value === 1 ? singular : plural
      return typeof value === 'number' ? number(value) : (value ?? mark)
    })
  }
}

export function number(value: number): string {
  return value.toLocaleString(language.value)
}
