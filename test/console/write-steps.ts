/** A server, a browser and the steps that the tests of the console's writes share. */

import type { Locator, Route } from 'playwright-core'
import { afterAll, afterEach, beforeAll } from 'vitest'
import type { Server } from '../../src/embed.ts'
import { builtEmbed } from './built-embed.ts'
import { base64, JsonClient } from './json-client.ts'
import { TestBrowser, type TestPage } from './test-page.ts'

/** Create it in a suite. Each test opens one window, which closes when the test ends. */
export class WriteSteps {
  client!: JsonClient
  person!: TestPage
  #server!: Server
  #browser!: TestBrowser

  constructor() {
    beforeAll(async () => {
      const started = builtEmbed().startServer({ clusterName: 'shop', bcryptCost: 4 })
      ;[this.#server, this.#browser] = await Promise.all([started, TestBrowser.launch()])
      this.client = new JsonClient(this.#url)
    })
    afterEach(() => this.person.close())
    afterAll(() => Promise.all([this.#browser.close(), this.#server.stop()]))
  }

  get #url(): string {
    return this.#server.endpoints[0] ?? ''
  }

  get dialog(): Locator {
    return this.person.page.getByRole('dialog')
  }

  async open(hash: string): Promise<TestPage> {
    return (this.person = await this.#browser.open(this.#url, hash, { isRefused: true }))
  }

  inDialog(name: string): Locator {
    return this.dialog.getByRole('button', { name, exact: true })
  }

  async choose(name: string, text: string): Promise<void> {
    const file = { name, mimeType: 'text/plain', buffer: Buffer.from(text) }
    await this.person.button('Import').waitFor()
    await this.person.page.locator('input[type=file]').setInputFiles(file)
  }

  async delete(key: string): Promise<void> {
    await this.client.call('v3/kv/deleterange', { key: base64(key) })
  }

  async count(folder: string): Promise<number> {
    const range = { key: base64(folder), range_end: base64(folder.replace(/\/$/, '0')) }
    const { count = 0 } = await this.client.call('v3/kv/range', { ...range, count_only: true })
    return Number(count)
  }

  /** Handles the page's next request to a path. */
  async once(path: string, handle: (route: Route) => Promise<unknown>): Promise<void> {
    await this.person.page.route(`**/${path}`, handle, { times: 1 })
  }

  /** Makes a change after the page's last check, while its write is in flight. */
  race(path: string, change: () => Promise<unknown>): Promise<void> {
    return this.once(path, (route) => change().then(() => route.continue()))
  }
}
