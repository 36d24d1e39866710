/**
 * The site's settings. Its pages are the repository's own Markdown files, at the same paths, so
 * `docs/outages.md#…` in an alert is `docs/outages.html#…` on the site.
 */

import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { slug } from 'github-slugger'
import { brokenLinks } from '../broken-links.mjs'
import { diagrams } from '../diagrams.mjs'
import { navigationOf, pathOnSite } from '../navigation.mjs'
import { unlistedPages } from '../pages.mjs'
import { copyLinkedFiles, repositoryLinks } from '../repository-links.mjs'
import { SEARCH } from '../search.mjs'
import { COPY_COMMANDS_ONLY } from '../transcripts.mjs'

const SITE = fileURLToPath(new URL('..', import.meta.url))
const PACKAGES = join(SITE, 'node_modules')
const ROOT = join(SITE, '..')
const INDEX = readFileSync(join(ROOT, 'docs', 'README.md'), 'utf8')
/** Makes browsers refuse any request to another host. VitePress needs inline code and `eval`. */
const POLICY = "default-src 'self' data: 'unsafe-inline' 'unsafe-eval'"

export default {
  title: 'Quorate',
  description: 'The manual of Quorate, an etcd v3-compatible key-value server',
  base: `${process.env.QUORATE_SITE_BASE ?? ''}/`.replace(/\/+$/, '/'),
  srcDir: ROOT,
  srcExclude: unlistedPages(ROOT, INDEX),
  outDir: join(SITE, 'dist'),
  rewrites: pathOnSite,
  // VitePress's own check ignores anchors and the navigation, so `buildEnd` replaces it.
  ignoreDeadLinks: true,
  head: [
    ['meta', { 'http-equiv': 'Content-Security-Policy', content: POLICY }],
    ['link', { rel: 'icon', href: 'data:,' }],
  ],
  themeConfig: {
    ...navigationOf(INDEX),
    outline: [2, 3],
    search: SEARCH,
  },
  markdown: {
    // Anchors and braces mean the same as on GitHub.
    anchor: { slugify: (title) => slug(title) },
    attrs: { disable: true },
    languageAlias: { haproxy: 'ini' },
    theme: { light: 'github-light-default', dark: 'github-dark-default' },
    codeTransformers: [COPY_COMMANDS_ONLY],
    config: (markdown) => markdown.use(repositoryLinks).use(diagrams).use(literalCode),
  },
  vite: {
    // The pages are outside this folder, so their imports would not find its packages.
    resolve: {
      alias: {
        'vue/server-renderer': join(
          PACKAGES,
          '@vue/server-renderer/dist/server-renderer.esm-bundler.js',
        ),
        vue: join(PACKAGES, 'vue/dist/vue.runtime.esm-bundler.js'),
      },
    },
    // The search index is one large file, which loads when the search opens.
    build: { chunkSizeWarningLimit: 2000 },
  },
  buildEnd({ outDir, site }) {
    copyLinkedFiles(ROOT, outDir)
    const broken = brokenLinks(outDir, site.base)
    if (broken.length > 0) throw new Error(`fix these broken links:\n${broken.join('\n')}`)
  },
}

/** Keeps Vue from evaluating `{{ … }}` in inline code, such as a Helm template. */
function literalCode({ renderer: { rules } }) {
  const render = rules.code_inline
  rules.code_inline = (...args) => render(...args).replace('<code', '<code v-pre')
}
