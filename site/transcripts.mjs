/**
 * A transformer for Shiki, the highlighter. It makes the copy button of a `console` block copy only
 * the commands, without prompts and output.
 */
export const COPY_COMMANDS_ONLY = {
  line(node, number) {
    if (this.options.lang !== 'console') return
    const lines = this.source.split('\n')
    const line = lines[number - 1]
    if (line.startsWith('$ ')) {
      node.children[0].children[0].value = node.children[0].children[0].value.slice(1)
      node.children.unshift(ignored('$'))
    } else if (lines[number - 2]?.endsWith('\\')) {
      // Shiki would color the rest of a long command like output.
      for (const word of node.children) word.properties.style = 'color: var(--vp-c-text-1)'
    } else {
      this.addClassToHast(node, 'vp-copy-ignore')
    }
  },
}

function ignored(value) {
  const properties = { class: 'vp-copy-ignore' }
  return { type: 'element', tagName: 'span', properties, children: [{ type: 'text', value }] }
}
