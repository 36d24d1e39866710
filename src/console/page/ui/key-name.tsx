/** A key's name that wraps after a slash, and within a word only if that word fills a line. */

import { Fragment, type JSX } from 'preact'

export function KeyName({ text }: { readonly text: string }): JSX.Element {
  return (
    <>
      {text.split(/(?<=.\/)/).map((part, i) => (
        <Fragment key={i}>
          {i > 0 && <wbr />}
          {part}
        </Fragment>
      ))}
    </>
  )
}
