/** Chooses how `export` turns keys into a file: with a format, or with a template. */

import { basename } from 'node:path'
import { visible } from '../../../base/visible-text.ts'
import { mergeLayers } from '../../../client/settings/config-layers.ts'
import { writeShell } from '../../../transfer/env-format.ts'
import { FileError, nameOf } from '../../../transfer/file-keys.ts'
import { formatOfName, writeKeys, type FileFormat } from '../../../transfer/formats.ts'
import { listOf } from '../../../transfer/list-items.ts'
import { overriddenKey, springEntries, writeSpringYaml } from '../../../transfer/spring-format.ts'
import { formatOf } from '../files/local-files.ts'
import { warn } from '../../process/output.ts'
import type { ExportFlags, Layers, Renderer } from './export-types.ts'

/** Spring Boot loads the files with these names by itself. */
const SPRING_FILE = /^(?:application|bootstrap)(?:-[\w-]+)?\.(?:properties|ya?ml)$/

export function isDirectory({ format, output }: ExportFlags): boolean {
  return format === undefined ? output?.endsWith('/') === true : format === 'dir'
}

export async function rendererOf({ template, format, output }: ExportFlags): Promise<Renderer> {
  if (template !== undefined) return (await import('./template.ts')).loadTemplate(template)
  if (format === 'shell') return (layers) => Buffer.from(writeShell(mergeLayers(layers)))
  if (format === 'spring') {
    return formatOfName(output ?? '') === 'yaml'
      ? (layers) => Buffer.from(writeSpringYaml(springEntries(layers)))
      : (layers) => writeKeys(springEntries(layers), 'properties')
  }
  const chosen = (format ?? (output === undefined ? 'yaml' : formatOf(output))) as FileFormat
  let warned: string | undefined
  return (layers) => {
    const trap = springTrap(layers, chosen, output)
    if (trap !== undefined && format === undefined) {
      throw new FileError(
        `${trap}; add --format spring, or --format ${chosen} for the keys as they are`,
      )
    }
    if (trap !== undefined && trap !== warned)
      warn(`Warning: ${visible(trap)}; see --format spring`)
    warned = trap
    return writeKeys(mergeLayers(layers), chosen)
  }
}

/** Says why Spring would silently bind other values from the file than the keys mean. */
function springTrap(layers: Layers, format: FileFormat, output = ''): string | undefined {
  if (format !== 'yaml' && format !== 'properties') return undefined
  const pair = layers.length > 1 && overriddenKey(layers)
  if (pair)
    return `for Spring, ${nameOf(pair[1])} overrides ${nameOf(pair[0])}, but the file would have both`
  if (!SPRING_FILE.test(basename(output))) return undefined
  const misread = mergeLayers(layers).find(
    ({ key, value }) => listOf(value) ?? (format === 'properties' && /^[^[]*\//.test(key)),
  )
  return misread && `Spring would misread ${nameOf(misread.key)}`
}
