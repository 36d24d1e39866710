/**
 * A network and a set of mounts of its own. It has no route to the machine, and dies with the test.
 */

import { Child } from '../../support/processes/child-process.ts'

export const DIES_WITH_PARENT = ['setpriv', '--pdeathsig=KILL'] as const
const COMMAND_LIMIT_MS = 600_000

/** Returns the standard output, or throws with all output. */
export async function outputOf(child: Child): Promise<string> {
  const { code } = await child.waitForExit(COMMAND_LIMIT_MS)
  if (code !== 0) throw new Error(`exit code ${code}\n${child.tail()}`)
  return String(child.stdout)
}

export class Sandbox {
  readonly #holder: Child
  readonly #env: Readonly<Record<string, string>>
  readonly #running = new Set<Child>()

  private constructor(holder: Child, env: Readonly<Record<string, string>>) {
    this.#holder = holder
    this.#env = env
  }

  static async create(env: Readonly<Record<string, string>> = {}): Promise<Sandbox> {
    const args = ['--net', '--mount', 'sh', '-c', 'ip link set lo up && exec cat']
    const holder = new Child('unshare', args, { stdin: 'ready\n', holdsStdin: true })
    await holder.waitForOutput(/^ready/)
    return new Sandbox(holder, env)
  }

  get pid(): number {
    return this.#holder.pid
  }

  /** The arguments with which nsenter runs a command in the sandbox. */
  get entry(): string[] {
    // Another process may have its ID by now.
    if (!this.#holder.running) throw new Error('the sandbox is closed')
    // Linux shares the CPU among sessions, much as the kubelet does among containers.
    return [`--target=${this.pid}`, '--net', '--mount', 'setsid', ...DIES_WITH_PARENT]
  }

  start(command: readonly string[], stdin = ''): Child {
    const child = new Child('nsenter', [...this.entry, ...command], { env: this.#env, stdin })
    this.#running.add(child)
    void child.exited.then(() => this.#running.delete(child))
    return child
  }

  async run(command: readonly string[], stdin?: string): Promise<string> {
    return outputOf(this.start(command, stdin))
  }

  ip(...commands: string[]): Promise<string> {
    return this.run(['ip', '-batch', '-'], commands.join('\n'))
  }

  async close(): Promise<void> {
    await this.#holder.kill9()
    await Promise.all([...this.#running].map((child) => child.kill9()))
  }
}
