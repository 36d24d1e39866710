/**
 * Runs etcdctl's long-running commands (`lock`, `elect` and `lease keep-alive`) against this server
 * and a real etcd. Both must print the same output. The underlying keys, which `etcdctl watch`
 * follows from the first revision, must change in the same way.
 */

import { execFileSync } from 'node:child_process'
import { closeSync, openSync, readFileSync, writeSync } from 'node:fs'
import { join } from 'node:path'
import { afterAll, beforeAll, describe, expect, it } from 'vitest'
import { Child } from '../../support/processes/child-process.ts'
import { Etcdctl } from '../../support/programs/etcdctl.ts'
import {
  findEtcd,
  findEtcdctl,
  isMissing,
  programOf,
  suiteName,
} from '../../support/programs/programs.ts'
import { TestBed } from '../../support/processes/test-bed.ts'

/** The output of `lock` once it holds the lock: the key and its empty value, in several writes. */
const HELD = /^\w+\/\w+\n\n/m

const etcd = findEtcd()
const etcdctl = findEtcdctl()

for (const server of ['this server', 'a real etcd'] as const) {
  const needs = server === 'this server' ? [etcdctl] : [etcdctl, etcd]
  const name = suiteName(`etcdctl against ${server}`, ...needs)
  describe.skipIf(isMissing(...needs)).concurrent(name, () => {
    const bed = new TestBed()
    let endpoint: string

    beforeAll(async () => {
      const node =
        server === 'this server' ? await bed.startQuorate() : await bed.startEtcd(programOf(etcd))
      endpoint = node.endpoint
    })
    afterAll(() => bed.cleanUp())

    const start = (...args: string[]): Child =>
      bed.track(new Child(programOf(etcdctl).path, ['--endpoints', endpoint, ...args]))
    const run = async (...args: string[]): Promise<string> => {
      const result = await new Etcdctl(programOf(etcdctl), endpoint).run(args)
      expect(result.code, result.stderr).toBe(0)
      return result.stdout.toString('utf8')
    }
    const history = (prefix: string): Child => start('watch', '--prefix', prefix, '--rev=1')

    /**
     * This runs a separate process with several round trips. That gives a contender that has
     * written its key the time to print, if it wrongly thinks that it holds the lock.
     */
    const expectKeys = async (count: number, prefix: string): Promise<void> => {
      const keys = await run('get', '--prefix', '--keys-only', prefix)
      expect(keys.split('\n').filter((line) => line !== '')).toHaveLength(count)
    }

    it('lock: the second contender waits until the first is interrupted', async () => {
      const keys = history('two/')
      const first = start('lock', 'two')
      await first.waitForOutput(HELD)
      const second = start('lock', 'two')
      await keys.waitForOutput(events(2))
      await expectKeys(2, 'two/')
      expect(textOf(second)).toBe('')

      first.signal('SIGINT')
      expect((await first.waitForExit()).code).toBe(0)
      await second.waitForOutput(HELD)
      expect((await second.stop()).code).toBe(0)
      await keys.waitForOutput(events(4))

      const [one, two] = [textOf(first), textOf(second)]
      expect(anonymous(one, two)).toEqual(['two/L1\n\n', 'two/L2\n\n'])
      expect(anonymous(textOf(keys))).toEqual([
        put('two/L1', '') + put('two/L2', '') + deleted('two/L1') + deleted('two/L2'),
      ])
      expect(await run('get', '--prefix', 'two/')).toBe('')
    })

    it('lock: the lock of a killed holder is free once its lease has expired', async () => {
      const first = start('lock', 'killed', '--ttl=2')
      await first.waitForOutput(HELD)
      const keys = history('killed/')
      const second = start('lock', 'killed', '--ttl=2')
      await keys.waitForOutput(events(2))
      await first.kill9()
      await second.waitForOutput(HELD)
      expect(anonymous(textOf(first), textOf(second))).toEqual(['killed/L1\n\n', 'killed/L2\n\n'])
      expect((await second.stop()).code).toBe(0)
      await keys.waitForOutput(events(4))
    })

    it('lock: the commands of two contenders run one after the other', async () => {
      const folder = bed.temporaryDirectory()
      const [fifo, log] = [join(folder, 'gate'), join(folder, 'log')]
      execFileSync('mkfifo', [fifo])
      const gate = openSync(fifo, 'r+') // so that neither end waits for the other to open it
      try {
        const shell = (script: string): Child => start('lock', 'command', '--', 'sh', '-c', script)
        const keys = history('command/')
        const first = shell(`echo in >>${log}; echo in; head -n1 ${fifo}; echo out >>${log}`)
        await first.waitForOutput(/in\n/)
        const second = shell(`echo second >>${log}; echo "$ETCD_LOCK_KEY"`)
        await keys.waitForOutput(events(2))
        await expectKeys(2, 'command/')
        expect(textOf(second)).toBe('')
        writeSync(gate, 'open\n')
        expect((await first.waitForExit()).code).toBe(0)
        expect((await second.waitForExit()).code).toBe(0)
        expect(textOf(first)).toBe('in\nopen\n')
        expect(anonymous(textOf(second))).toEqual(['command/L1\n'])
        expect(readFileSync(log, 'utf8')).toBe('in\nout\nsecond\n')
        await keys.waitForOutput(events(4))
      } finally {
        closeSync(gate)
      }
    })

    it('lock: a command that fails releases the lock', async () => {
      const failing = start('lock', 'failing', '--', 'sh', '-c', 'exit 3')
      expect((await failing.waitForExit()).code).not.toBe(0)
      const next = start('lock', 'failing', '--', 'echo', 'free')
      expect((await next.waitForExit()).code).toBe(0)
      expect(textOf(next)).toBe('free\n')
    })

    it('elect: an observer sees a leader, its resignation, and a takeover', async () => {
      const keys = history('elect/')
      const observer = start('elect', '-l', 'elect')
      const one = start('elect', 'elect', 'one')
      await one.waitForOutput(/one\n/)
      await observer.waitForOutput(/one\n/)
      const two = start('elect', 'elect', 'two')
      await keys.waitForOutput(events(2))
      const three = start('elect', 'elect', 'three')
      await keys.waitForOutput(events(3))
      await expectKeys(3, 'elect/')
      expect(textOf(two) + textOf(three)).toBe('')

      one.signal('SIGINT')
      expect((await one.waitForExit()).code).toBe(0)
      await two.waitForOutput(/two\n/)
      await observer.waitForOutput(/two\n/)
      expect(textOf(three)).toBe('')

      await two.kill9()
      // Its lease lasts a minute, so revoke it as the server would on expiry.
      await run('lease', 'revoke', leaseOf(textOf(two)))
      await three.waitForOutput(/three\n/)
      await observer.waitForOutput(/three\n/)
      expect((await three.stop()).code).toBe(0)
      expect((await observer.stop()).code).toBe(0)
      await keys.waitForOutput(events(6))

      expect(anonymous(...[one, two, three, observer, keys].map(textOf))).toEqual([
        'elect/L1\none\n',
        'elect/L2\ntwo\n',
        'elect/L3\nthree\n',
        'elect/L1\none\nelect/L2\ntwo\nelect/L3\nthree\n',
        put('elect/L1', 'one') +
          put('elect/L2', 'two') +
          put('elect/L3', 'three') +
          deleted('elect/L1') +
          deleted('elect/L2') +
          deleted('elect/L3'),
      ])
    })

    it('lease keep-alive holds a lease until it is revoked', async () => {
      const id = leaseOf(await run('lease', 'grant', '3'))
      const keys = history('held')
      await run('put', 'held', 'x', `--lease=${id}`)
      const alive = start('lease', 'keep-alive', id)
      await alive.waitForOutput(/(.*keepalived.*\n){4}/) // about one a second
      expect(await run('get', 'held')).toBe('held\nx\n')
      expect(anonymous(await run('lease', 'revoke', id))).toEqual(['lease L1 revoked\n'])
      expect((await alive.waitForExit()).code).toBe(0)
      await keys.waitForOutput(events(2))
      const lines = textOf(alive)
        .split('\n')
        .filter((line, n, all) => line !== all[n - 1])
      expect(anonymous(lines.join('\n'))).toEqual([
        'lease L1 keepalived with TTL(3)\nlease L1 expired or revoked.\n',
      ])
    })

    it('lease keep-alive --once answers once, and fails for an unknown lease', async () => {
      const id = leaseOf(await run('lease', 'grant', '100'))
      const once = await run('lease', 'keep-alive', '--once', id)
      expect(anonymous(once)).toEqual(['lease L1 keepalived with TTL(100)\n'])
      await run('lease', 'revoke', id)
      const unknown = start('lease', 'keep-alive', '--once', id)
      expect((await unknown.waitForExit()).code).not.toBe(0)
      expect(unknown.stderr).toMatch(/requested lease not found/)
      const gone = start('lease', 'keep-alive', id)
      expect((await gone.waitForExit()).code).toBe(0)
      expect(anonymous(textOf(gone))).toEqual(['lease L1 expired or revoked.\n'])
    })

    it('a key is deleted after the process that kept its lease alive is killed', async () => {
      const id = leaseOf(await run('lease', 'grant', '3'))
      const keys = history('orphan')
      await run('put', 'orphan', 'x', `--lease=${id}`)
      const alive = start('lease', 'keep-alive', id)
      await alive.waitForOutput(/keepalived/)
      await alive.kill9()
      await keys.waitForOutput(events(2))
      expect(textOf(keys)).toBe(put('orphan', 'x') + deleted('orphan'))
    })
  })
}

function put(key: string, value: string): string {
  return `PUT\n${key}\n${value}\n`
}

/** `watch` prints the empty value of a deletion, too. */
function deleted(key: string): string {
  return `DELETE\n${key}\n\n`
}

/** Matches once this many events have been printed in full, at three lines each. */
function events(count: number): RegExp {
  return new RegExp(`(^|\\n)((PUT|DELETE)\\n.*\\n.*\\n){${count}}`)
}

function textOf(child: Child): string {
  return child.stdout.toString('utf8')
}

const LEASE_ID = /\b[0-9a-f]{12,16}\b/g

function leaseOf(text: string): string {
  const id = text.match(LEASE_ID)?.[0]
  if (id === undefined) throw new Error(`no lease id in: ${text}`)
  return id
}

/** Replaces each lease ID in the texts with L and the rank of its first appearance. */
function anonymous(...texts: readonly string[]): string[] {
  const ids = [...new Set(texts.flatMap((text) => text.match(LEASE_ID) ?? []))]
  return texts.map((text) => text.replaceAll(LEASE_ID, (id) => `L${ids.indexOf(id) + 1}`))
}
