import { readdirSync, readFileSync } from 'node:fs'
import { join } from 'node:path'

/** Lists the files at any depth below `folder` that contain `text`. */
export function filesWith(text: string, folder: string): string[] {
  return readdirSync(folder, { recursive: true, encoding: 'utf8' }).filter((name) => {
    try {
      return readFileSync(join(folder, name)).includes(text)
    } catch {
      // It is a folder, or a running server has deleted it.
      return false
    }
  })
}
