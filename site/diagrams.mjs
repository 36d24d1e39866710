/**
 * Draws Mermaid blocks during the build, once for each theme. Readers download no diagram library,
 * and a diagram with an error fails the build.
 */

import mermaid from 'mermaid'

const THEMES = { light: 'classic', dark: 'classic-dark' }
const LAYOUT = {
  fontFamily: 'Arial, sans-serif',
  flowchart: { useMaxWidth: false },
  sequence: { useMaxWidth: false, mirrorActors: false },
}

await mermaid.preload({ types: ['flowchart', 'sequence'], themes: Object.values(THEMES) })

/** A plugin for markdown-it. */
export function diagrams({ renderer: { rules }, utils: { escapeHtml } }) {
  const render = rules.fence
  rules.fence = (tokens, at, ...rest) => {
    const { info, content } = tokens[at]
    if (info !== 'mermaid') return render(tokens, at, ...rest)
    const [, title] = /^\s*accTitle: (.+)/m.exec(content) ?? []
    if (title === undefined) throw new Error('a diagram needs an accTitle, for screen readers')
    const images = Object.entries(THEMES).map(([name, theme]) => {
      const { svg } = mermaid.renderSync(content, { config: { ...LAYOUT, theme } })
      const source = `data:image/svg+xml;base64,${Buffer.from(svg).toString('base64')}`
      return `<img class="diagram for-${name}" alt="${escapeHtml(title)}" src="${source}">`
    })
    return images.join('')
  }
}
