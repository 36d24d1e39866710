/** Reads a page's code blocks as commands with their output, and types them into a shell. */

import { expect } from 'vitest'
import { SELDOM } from '../support/patience.ts'
import type { Child } from '../support/processes/child-process.ts'
import { readPage } from './pages.ts'

export interface Step {
  /** The word after the block's language, which readers do not see: `second-terminal`. */
  readonly marker: string
  /** Empty if the block only shows more output of an earlier command. */
  readonly command: string
  /** Undefined for a `sh` block, which does not show its output. */
  readonly shown?: string
}

/** A `js` block becomes a command that saves it, under the name that the text before it gives. */
export function stepsOf(page: string): Step[] {
  const blocks = readPage(page).matchAll(/^```(sh|console|js) ?(.*)\n([^]*?)^```/gm)
  return [...blocks].flatMap(({ 1: language, 2: marker = '', 3: text = '', index, input }) => {
    if (language === 'sh') return [{ marker, command: text.trimEnd() }]
    if (language === 'js') {
      const file = input
        .slice(0, index)
        .match(/(?<=`)\.\/\w+\.mjs(?=`)/g)
        ?.at(-1)
      return [{ marker, command: `cat > ${file} <<'END'\n${text}END` }]
    }
    return text.split(/^(?=\$ )/m).map((entry) => {
      const [, command = '', shown = ''] = /^(?:\$ ((?:.*\\\n)*.*)\n)?([^]*)/.exec(entry) ?? []
      return { marker, command, shown }
    })
  })
}

/** Matches all of the output. `…` stands for any text in a line, and a time for any time. */
export function patternOf(shown: string): RegExp {
  const source = shown
    .replaceAll(/[\\^$.*+?()[\]{}|]/g, '\\$&')
    .replaceAll('…', '.+')
    .replaceAll(/\d{4}-\d\d-\d\d \d\d:\d\d:\d\d/g, String.raw`[\d-]{10} [\d:]{8}`)
  return new RegExp(`^${source.trimEnd()}\\s*$`)
}

export interface Result {
  readonly code: number
  /** Standard output and standard error together, as a terminal shows them. */
  readonly output: string
}

/** Runs one command after another in `shell`, so that variables and functions stay defined. */
export class Terminal {
  readonly #shell: Child
  #count = 0

  constructor(shell: Child) {
    this.#shell = shell
    shell.write('set +e; shopt -s expand_aliases\n')
  }

  async run(command: string): Promise<Result> {
    const id = ++this.#count
    this.#shell.write(`echo "<${id}>"; {\n${command}\n} </dev/null 2>&1; echo "</${id}> $?"\n`)
    const frame = new RegExp(`<${id}>\n([^]*)</${id}> (\\d+)\n`)
    await this.#shell.waitForOutput(frame)
    const [, output = '', code] = frame.exec(String(this.#shell.stdout)) ?? []
    return { code: Number(code), output }
  }

  /** Runs a step, and checks its output. Only a step that shows an error message may fail. */
  async check({ command, shown }: Step): Promise<void> {
    const { code, output } = await this.run(command)
    if (shown !== undefined) expect(output, command).toMatch(patternOf(shown))
    expect(code !== 0, `${command}\n${output}`).toBe(/^(Error|quorate): /.test(shown ?? ''))
  }

  /** Repeats a command until it prints `shown`, as a reader who is told to wait would. */
  async waitFor(command: string, shown: string): Promise<void> {
    const output = async () => (await this.run(command)).output
    await expect.poll(output, { ...SELDOM, message: command }).toMatch(patternOf(shown))
  }
}

/** A second terminal, for a command that keeps running. It is a background job of the first. */
export class SecondTerminal {
  readonly #first: Terminal
  #shown: string | undefined

  constructor(first: Terminal) {
    this.#first = first
  }

  /** Starts the step's command in place of the previous one, and waits for its output. */
  async check({ command, shown = '' }: Step): Promise<void> {
    if (command !== '') {
      await this.interrupt()
      await this.#first.run(`${command} &> ~/second.log & second=$!`)
    }
    this.#shown = (this.#shown ?? '') + shown
    // On a busy machine, `service run` reports a program that takes five seconds to start.
    await this.#first.waitFor('grep -v "fails its check" ~/second.log', this.#shown)
  }

  /** Presses Ctrl-C, if a command is running. */
  async interrupt(): Promise<void> {
    if (this.#shown === undefined) return
    this.#shown = undefined
    await this.#first.run('kill -INT $second; wait $second; rm ~/second.log')
  }
}
