/**
 * Drives the console in a browser, as a user would. Any console error or warning, uncaught
 * exception, or request to another host fails the test.
 */

import axe, { type AxeResults } from 'axe-core'
import { chromium, type Browser, type Locator, type Page } from 'playwright-core'
import { expect } from 'vitest'
import { PATIENCE_MS } from '../support/patience.ts'
import { findChromium, programOf } from '../support/programs/programs.ts'

export interface PageOptions {
  /** The browser's locale; `en` by default. */
  readonly locale?: string
  /** Ignores the browser's errors about failed requests, which this test causes on purpose. */
  readonly isRefused?: boolean
  /** The origin of an issuer, which the browser may visit. */
  readonly issuer?: string
  /** Accepts a test's certificate, and a proxy's errors while its member is down. */
  readonly isProxied?: boolean
}

const REFUSED =
  /^Failed to load resource: (the server responded with a status of (40|429)|net::ERR_)/
const BAD_GATEWAY = /^Failed to load resource: the server responded with a status of 502/

export class TestBrowser {
  readonly #browser: Browser

  private constructor(browser: Browser) {
    this.#browser = browser
  }

  static async launch(): Promise<TestBrowser> {
    const executablePath = programOf(findChromium()).path
    // In a container, everything runs as root.
    const args = ['--no-sandbox', '--disable-dev-shm-usage']
    return new TestBrowser(await chromium.launch({ executablePath, args, timeout: PATIENCE_MS }))
  }

  /** Opens the server's console in a new window. */
  async open(serverUrl: string, hash = '', options: PageOptions = {}): Promise<TestPage> {
    const context = await this.#browser.newContext({
      viewport: { width: 1100, height: 680 },
      locale: options.locale ?? 'en',
      ignoreHTTPSErrors: options.isProxied === true,
    })
    context.setDefaultTimeout(PATIENCE_MS)
    const page = new TestPage(await context.newPage(), serverUrl, options)
    await page.goTo(hash)
    return page
  }

  async close(): Promise<void> {
    await this.#browser.close()
  }
}

export class TestPage {
  readonly page: Page
  readonly #url: string
  readonly #faults: string[] = []

  constructor(page: Page, serverUrl: string, { isRefused, issuer, isProxied }: PageOptions) {
    this.page = page
    this.#url = `${serverUrl}/ui/`
    const { origin } = new URL(serverUrl)
    page.on('console', (message) => {
      if (isRefused && REFUSED.test(message.text())) return
      if (isProxied && BAD_GATEWAY.test(message.text())) return
      if (['error', 'warning'].includes(message.type())) this.#faults.push(message.text())
    })
    page.on('pageerror', (error) => this.#faults.push(String(error)))
    page.on('request', (request) => {
      if (![origin, issuer].includes(new URL(request.url()).origin))
        this.#faults.push(`asks ${request.url()}`)
    })
  }

  /** `hash` starts with `#`. The page is loaded only once. */
  async goTo(hash: string): Promise<void> {
    await this.page.goto(this.#url + hash)
  }

  button(name: string | RegExp): Locator {
    return this.page.getByRole('button', { name, exact: true })
  }

  link(name: string): Locator {
    return this.page.getByRole('link', { name, exact: true })
  }

  field(name: string): Locator {
    return this.page.getByLabel(name, { exact: true })
  }

  row(name: string): Locator {
    return this.page.getByRole('treeitem', { name })
  }

  /** Logs in at the form. The password is the user's name. */
  async logIn(name: string): Promise<void> {
    await this.field('User').fill(name)
    await this.field('Password').fill(name)
    await this.button('Log in').click()
    await this.button('Log out').waitFor()
  }

  /** Returns the token that the page sends with its next poll. */
  async token(): Promise<string> {
    return (await this.page.waitForRequest('**/api/member')).headers()['authorization'] ?? ''
  }

  /** Runs a command of the palette. */
  async run(title: string): Promise<void> {
    await this.page.keyboard.press('Control+k')
    await this.page.getByRole('dialog').getByRole('option', { name: title, exact: true }).click()
  }

  /** Waits until the text is visible. */
  async sees(text: string | RegExp): Promise<void> {
    await this.page.getByText(text).first().waitFor()
  }

  /** Fails the test if axe finds an accessibility violation in what the page shows now. */
  async isAccessible(): Promise<void> {
    // Scripts that the debugger evaluates are exempt from the content security policy.
    await this.page.evaluate(`if (!window.axe) { ${axe.source} }`)
    const { violations } = await this.page.evaluate<AxeResults>(
      `axe.run({ preload: false, resultTypes: ['violations'] })`,
    )
    const found = violations.flatMap(({ id, nodes }) => nodes.map(({ html }) => `${id}: ${html}`))
    expect(found).toEqual([])
  }

  /** Closes the window, and fails the test if the page had any faults. */
  async close(): Promise<void> {
    await this.page.context().close()
    expect(this.#faults).toEqual([])
  }
}
