/** `export`: writes folders of keys as a file, once or after each change. */

import { writeFileSync } from 'node:fs'
import { reasonOf } from '../../../base/reason.ts'
import { UsageError } from '../../../base/usage-error.ts'
import { mergeLayers } from '../../../client/settings/config-layers.ts'
import { withoutSecrets } from '../../../client/settings/quoted-secrets.ts'
import { folderOf, inFile, noKeysText, readFolders } from '../files/key-sources.ts'
import { PRIVATE, writeDirectory } from '../files/local-files.ts'
import { keyOfText } from '../../process/raw-text.ts'
import { shellBytes } from '../../formats/revert-text.ts'
import type { ExportInvocation, Layers } from './export-types.ts'
import { OutputFile } from './output-file.ts'
import { isDirectory, rendererOf } from './renderer.ts'

const FILE_FLAGS = ['watch', 'check', 'onChange', 'mode'] as const

export async function exportFolders(invocation: ExportInvocation): Promise<void> {
  checkFlags(invocation)
  const { flags } = invocation
  const { output } = flags
  if (output !== undefined && isDirectory(flags)) {
    const layers = await readLayers(invocation)
    return inFile(output, () => writeDirectory(mergeLayers(layers), output))
  }
  const render = await rendererOf(flags)
  const isManaged = output !== undefined && FILE_FLAGS.some((name) => flags[name] !== undefined)
  const file = isManaged ? await OutputFile.open(output, flags) : undefined
  if (file && flags.watch) {
    return (await import('./export-watch.ts')).exportOnChange(invocation, render, file)
  }
  const layers = await readLayers(invocation)
  const services = flags.service && (await import('./instances.ts')).readInstances(invocation)
  const content = await inFile(output, async () => render(layers, (await services) ?? {}))
  if (file) await file.update(content).catch((error) => throwMasked(error, invocation, layers))
  else if (output === undefined) process.stdout.write(content)
  else writeFileSync(output, content, PRIVATE)
}

/** A command's output may quote a secret. With --watch, the follower masks it. */
function throwMasked(error: unknown, { args }: ExportInvocation, layers: Layers): never {
  const folders = args[0].map((folder) => keyOfText(folderOf(folder)))
  throw new Error(withoutSecrets(reasonOf(error), folders, { revision: 0, layers }))
}

function checkFlags({ args: [folders], flags }: ExportInvocation): void {
  const refuseIf = (isWrong: unknown, problem: string): void => {
    if (isWrong) throw new UsageError(problem)
  }
  const needsFile = FILE_FLAGS.some((name) => flags[name] !== undefined)
  refuseIf(folders.length === 0 && !flags.service, "name a folder, or a template's --service")
  refuseIf(flags.service && flags.template === undefined, '--service needs --template')
  refuseIf(flags.format === 'dir' && flags.output === undefined, 'name the directory with --output')
  refuseIf(
    needsFile && (flags.output === undefined || isDirectory(flags)),
    '--watch, --check, --on-change and --mode need a file; name it with --output',
  )
  refuseIf(
    flags.template !== undefined && isDirectory(flags),
    'a template makes a file, not a directory',
  )
  refuseIf(
    (flags.cacheFile ?? flags.reportAs) !== undefined && (!flags.watch || folders.length === 0),
    '--cache-file and --report-as need --watch and a folder',
  )
}

async function readLayers({ args: [folders], flags, client }: ExportInvocation): Promise<Layers> {
  const optional = flags.optional?.map(folderOf) ?? []
  const layers = await readFolders(client, folders.map(folderOf), (folder) => {
    if (flags.allowEmpty || optional.includes(folder)) return
    throw new Error(`${noKeysText(folder)}; if that is fine, add --optional ${shellBytes(folder)}`)
  })
  return layers.map(({ entries }) => entries)
}
