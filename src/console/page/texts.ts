/** Translation and number formatting. */

import { signal } from '@preact/signals'
import { ENGLISH, type TextName, type Texts } from './texts-en.ts'
import { CHINESE } from './texts-zh.ts'

export type Language = 'en' | 'zh'

const TEXTS: Readonly<Record<Language, Texts>> = { en: ENGLISH, zh: CHINESE }
const UNITS = ['B', 'KiB', 'MiB', 'GiB', 'TiB'] as const
const PLACEHOLDER = /\{(\w+)(?:\|(\w+)\|(\w+))?\}/g
const STORED = 'quorate.language'

export const language = signal<Language>(firstLanguage())

export function changeLanguage(): void {
  language.value = language.value === 'en' ? 'zh' : 'en'
  localStorage.setItem(STORED, language.value)
}

/** Returns a text in the current language with its placeholders filled in and numbers formatted. */
export function t(name: TextName, values: Readonly<Record<string, string | number>> = {}): string {
  const text = TEXTS[language.value][name]
  return text.replace(PLACEHOLDER, (mark, key: string, singular?: string, plural?: string) => {
    const value = values[key]
    if (singular !== undefined && plural !== undefined) return value === 1 ? singular : plural
    return typeof value === 'number' ? number(value) : (value ?? mark)
  })
}

export function number(value: number): string {
  return value.toLocaleString(language.value)
}

export function sizeText(bytes: number): string {
  const step = Math.min(UNITS.length - 1, Math.floor(Math.log2(Math.max(bytes, 1)) / 10))
  const value = bytes / 2 ** (10 * step)
  return `${number(value < 10 ? Math.round(value * 10) / 10 : Math.round(value))} ${UNITS[step]}`
}

export function keyCount(count: number): string {
  return t('keyCount', { count })
}

function firstLanguage(): Language {
  const wanted = localStorage.getItem(STORED) ?? navigator.language
  return wanted.startsWith('zh') ? 'zh' : 'en'
}
