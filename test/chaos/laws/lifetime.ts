/**
 * The law of lifetime: no process ends or hangs unasked, and each one ends when it is told to. A
 * process that hangs is not served after the repair, so the law of service finds that case.
 */

import { withTimeout, type ExitResult } from '../../support/processes/child-process.ts'

export type Exit = number | NodeJS.Signals | null

/** A member or a subject. */
export interface ObservedProcess {
  readonly name: string
  readonly output: string
  readonly endedByItself: boolean
  /** The exit codes and signals that may follow SIGTERM. Defaults to 0 alone. */
  readonly exits?: readonly Exit[]
  /** Sends SIGTERM, and resolves when the process has exited. */
  terminate(): Promise<ExitResult>
}

const STACK_FRAME = /^ +at /m

/** Returns a sentence for each process that has ended unasked. */
export function unaskedEnds(processes: readonly ObservedProcess[]): string[] {
  return processes
    .filter(({ endedByItself }) => endedByItself)
    .map((one) => `${one.name} ended unasked: ${lastWords(one)}`)
}

/** Tells the processes to end, and returns a sentence for each that does not, or that crashes. */
export async function failedEnds(
  processes: readonly ObservedProcess[],
  boundMs: number,
): Promise<string[]> {
  const sentences = await Promise.all(processes.map((one) => breachOf(one, boundMs)))
  return sentences.filter((sentence) => sentence !== undefined)
}

async function breachOf(process: ObservedProcess, boundMs: number): Promise<string | undefined> {
  if (process.endedByItself) return unaskedEnds([process])[0]
  const { name, exits = [0] } = process
  const exit = await withTimeout(process.terminate(), boundMs).catch(() => 'timeout' as const)
  if (exit === 'timeout') return `${name} did not end within ${boundMs} ms of SIGTERM`
  const { code, signal } = exit
  if (exits.includes(code ?? signal) && !STACK_FRAME.test(process.output)) return
  return `${name} ended with ${code ?? signal} after SIGTERM: ${lastWords(process)}`
}

/** Returns the error of a crash, which Node prints above the stack, or else the last line. */
function lastWords({ output }: ObservedProcess): string {
  const [beforeStack = ''] = output.split(STACK_FRAME)
  return beforeStack.trimEnd().split('\n').at(-1) ?? ''
}
