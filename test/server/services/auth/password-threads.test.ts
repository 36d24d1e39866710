import { compareSync, hashSync } from 'bcryptjs'
import { expect, test } from 'vitest'

import {
  PasswordThreads,
  type PasswordTask,
  type PasswordThread,
} from '../../../../src/server/services/auth/password-threads.ts'

/** A fake thread that responds when the test says so. */
class Thread implements PasswordThread {
  readonly tasks: PasswordTask[] = []
  #onMessage: (result: string | boolean) => void = () => undefined
  #onError: (error: Error) => void = () => undefined
  isTerminated = false

  postMessage(task: PasswordTask): void {
    this.tasks.push(task)
  }

  on(event: 'message' | 'error', listener: never): void {
    if (event === 'message') this.#onMessage = listener
    else this.#onError = listener
  }

  terminate(): void {
    this.isTerminated = true
  }

  /** Responds as the real worker does. */
  work(): void {
    const task = this.tasks.at(-1)
    if (task?.type === 'hash') this.#onMessage(hashSync(task.password, task.cost))
    if (task?.type === 'compare') this.#onMessage(compareSync(task.password, task.hash))
  }

  fail(): void {
    this.#onError(new Error('the thread has ended'))
  }
}

function newThreads() {
  const started: Thread[] = []
  const passwords = new PasswordThreads(4, () => {
    const thread = new Thread()
    started.push(thread)
    return thread
  })
  return { passwords, started }
}

test("hashes are compatible with etcd's in both directions", async () => {
  const { passwords, started } = newThreads()
  const hash = passwords.hash('root')
  started[0]?.work()
  expect(await hash).toMatch(/^\$2b\$04\$/)
  // Made by the bcrypt package that etcd uses.
  const etcds = '$2a$04$1aqqvrW.L9epChzEg5XMwOkBbjk8OCGgFKdb4RQqMxjoXl4iU/P/2'
  const isRight = passwords.matches('root', etcds)
  started[0]?.work()
  expect(await isRight).toBe(true)
})

test('a user without a hash costs a comparison of the same cost, and never matches', async () => {
  const { passwords, started } = newThreads()
  const isRight = passwords.matches('', undefined)
  const task = started[0]?.tasks[0]
  expect(task).toMatchObject({ type: 'compare', hash: expect.stringMatching(/^\$2b\$04\$.{53}$/) })
  started[0]?.work()
  expect(await isRight).toBe(false)
  // Imported users may have a different cost than the setting, so unknown users get that cost too.
  const ofUser = passwords.matches('', `$2a$05$${'.'.repeat(53)}`)
  started[0]?.work()
  await ofUser
  void passwords.matches('', undefined)
  expect(started[0]?.tasks.at(-1)).toMatchObject({ hash: expect.stringMatching(/^\$2b\$05\$/) })
})

test('a thread that exits fails its job, and the next job gets a new thread', async () => {
  const { passwords, started } = newThreads()
  const lost = passwords.hash('a')
  started[0]?.fail()
  await expect(lost).rejects.toThrow('the thread has ended')
  const hash = passwords.hash('b')
  expect(started).toHaveLength(2)
  started[1]?.work()
  expect(await hash).toMatch(/^\$2b/)
  const waiting = passwords.hash('c')
  passwords.stop()
  await expect(waiting).rejects.toThrow('server stopped')
  await expect(passwords.hash('d')).rejects.toThrow('server stopped')
  expect(started[1]?.isTerminated).toBe(true)
})
