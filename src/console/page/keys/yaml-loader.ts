/** Loads the YAML library for the components that need it. */

import { signal } from '@preact/signals'
import { useEffect } from 'preact/hooks'
import type { Yaml } from './syntax.ts'

const loaded = signal<Yaml | null | undefined>(undefined)

/** Returns undefined until the library has loaded, and null if the member could not send it. */
export function useYaml(isNeeded: boolean): Yaml | null | undefined {
  useEffect(() => {
    if (!isNeeded) return
    import('./yaml-text.ts').then(
      (yaml) => (loaded.value = yaml),
      () => (loaded.value = null),
    )
  }, [isNeeded])
  return loaded.value
}
