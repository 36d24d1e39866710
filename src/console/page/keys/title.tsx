/** The heading of a key or folder, in which each folder above it is a link. */

import type { JSX } from 'preact'
import { NO_BYTES, shown, type Bytes } from '../bytes.ts'
import { CopyButton } from '../ui/copy-button.tsx'
import { folderLink, foldersAbove, nameWithin } from './address.ts'
import { t } from './texts.ts'

interface TitleProps {
  readonly name: Bytes
  readonly linkOf?: (folder: Bytes) => string
}

export function Title({ name, linkOf = folderLink }: TitleProps): JSX.Element {
  if (name === '') return <h1>{t('keys')}</h1>
  const folders = foldersAbove(name)
  return (
    <div class="title">
      <h1>
        {folders.map((folder, i) => (
          <a key={folder} href={linkOf(folder)}>
            {nameWithin(folders[i - 1] ?? NO_BYTES, folder)}
          </a>
        ))}
        {nameWithin(folders.at(-1) ?? NO_BYTES, name)}
      </h1>
      <CopyButton text={shown(name)} />
    </div>
  )
}
