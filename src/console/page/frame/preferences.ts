/** The language and the theme. Both follow the browser until the user chooses. */

import { effect, signal } from '@preact/signals'
import { language } from '../language.ts'

const LANGUAGE = 'quorate.language'
const THEME = 'quorate.theme'

const prefersDark = matchMedia('(prefers-color-scheme: dark)')

export const isDark = signal(false)

export function applyPreferences(): void {
  const wanted = localStorage.getItem(LANGUAGE) ?? navigator.language
  language.value = wanted.startsWith('zh') ? 'zh' : 'en'
  readTheme()
  prefersDark.addEventListener('change', readTheme)
  effect(() => {
    document.documentElement.lang = language.value
    document.documentElement.style.colorScheme = isDark.value ? 'dark' : 'light'
  })
}

export function switchLanguage(): void {
  language.value = language.value === 'en' ? 'zh' : 'en'
  localStorage.setItem(LANGUAGE, language.value)
}

/** Switching back to the browser's theme follows the browser again. */
export function switchTheme(): void {
  if (isDark.value !== prefersDark.matches) localStorage.removeItem(THEME)
  else localStorage.setItem(THEME, isDark.value ? 'light' : 'dark')
  readTheme()
}

function readTheme(): void {
  const chosen = localStorage.getItem(THEME)
  isDark.value = chosen === null ? prefersDark.matches : chosen === 'dark'
}
