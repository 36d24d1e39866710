/** The layout of a page: a heading, optional controls beside it, and the content. */

import type { ComponentChildren, JSX } from 'preact'

interface PageProps {
  readonly title: string
  readonly controls?: ComponentChildren
  readonly children: ComponentChildren
}

export function Page({ title, controls, children }: PageProps): JSX.Element {
  return (
    <div class="page">
      <div class="heading">
        <h1>{title}</h1>
        {controls}
      </div>
      {children}
    </div>
  )
}
