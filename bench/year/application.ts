/** A program on our own client. It holds a lock and leases, writes settings, and watches them. */

import { connect, watchConfig } from '../../src/client.ts'
import type { Client, HeldLease, HeldLock, StoredKey, WatchedConfig } from '../../src/client.ts'
import { until } from '../../test/support/until.ts'
import { count } from '../report/table.ts'
import type { Cleanup } from '../storm/cleanup.ts'
import { Ledger } from './ledger.ts'
import { Loops } from './loops.ts'
import type { Production } from './production.ts'
import { attempted, judged, briefReason, type Check } from './verdict.ts'

const SETTINGS = '/config/shop/'
const LOCK = '/locks/shop'
const WORKERS = '/locks/workers/'
const KEYS = 20
const LEASES = 10
const TTL_SECONDS = 10
const WRITE_EVERY_MS = 200
const WATCH_LIMIT_MS = 15_000

type Settings = WatchedConfig<Readonly<Record<string, unknown>>>

export class Application {
  readonly ledger = new Ledger()
  readonly #db: Client
  readonly #settings: Settings
  readonly #lock: HeldLock
  readonly #leases: HeldLease[] = []
  readonly #loops = new Loops()
  readonly #missedSettings: string[] = []
  #seenSettings = 0

  private constructor(db: Client, settings: Settings, lock: HeldLock) {
    this.#db = db
    this.#settings = settings
    this.#lock = lock
  }

  static async start(production: Production, cleanup: Cleanup): Promise<Application> {
    const file = (name: string): Buffer => production.file(name)
    const options = {
      endpoints: production.clientUrls,
      user: { name: 'app', password: String(file('app.password')) },
      tls: { ca: file('ca.pem'), cert: file('app.pem'), key: file('app-key.pem') },
      onProblem: (text: string) =>
        production.site.log('client', `${new Date().toISOString()} ${text}\n`),
    }
    const db = await connect(options)
    cleanup.add(() => void db.close())
    await db.put(`${SETTINGS}name`, 'shop')
    const settings: Settings = await watchConfig(SETTINGS, options)
    cleanup.add(() => void settings.close())
    const application = new Application(db, settings, await holdLock(db))
    for (let worker = 0; worker < LEASES; worker++) {
      const lease = await db.lease({ ttl: TTL_SECONDS })
      await db.put(`${WORKERS}${worker}`, 'up', { lease })
      application.#leases.push(lease)
    }
    application.#loops.every(WRITE_EVERY_MS, (round) => application.#change(round))
    cleanup.add(() => void application.#loops.stop())
    return application
  }

  /** Stops the writes, judges the run, and disconnects. */
  async finish(): Promise<Check[]> {
    await this.#loops.stop()
    const seen = this.#seenSettings
    const checks = [
      await attempted('no write is lost: our client', async (name) => {
        for (const key of this.ledger.keys) await this.#read(key)
        return this.ledger.judge(name)
      }),
      judged('a watch follows: settings', this.#missedSettings, seen, `${count(seen)} changes`),
      await attempted('no lease lapses', (name) => this.#judgeLeases(name)),
    ]
    await Promise.allSettled([this.#settings.close(), this.#db.close()])
    return checks
  }

  /** Asks both sides: the client may give a lease up that the cluster still has, and vice versa. */
  async #judgeLeases(name: string): Promise<Check> {
    const faults = [this.#lock, ...this.#leases]
      .filter(({ signal }) => signal.aborted)
      .map(({ signal }) => briefReason(signal.reason))
    const holder = await this.#db.holder(LOCK)
    if (holder?.key !== this.#lock.key) faults.push('the cluster no longer has the lock')
    const kept = (await this.#db.list(WORKERS)).count
    if (kept !== LEASES) faults.push(`the cluster has ${kept} of ${LEASES} leased keys`)
    return judged(name, faults, kept, `one lock and ${kept} leases, with a TTL of ${TTL_SECONDS} s`)
  }

  async #change(round: number): Promise<void> {
    const name = `setting-${round % KEYS}`
    const [key, value] = [SETTINGS + name, String(round)]
    const modRevision = (await this.#read(key))?.modRevision ?? 0
    const isWritten = await this.ledger.write(key, value, async () => {
      const transaction = { compare: [{ key, modRevision }], success: [{ put: key, value }] }
      const { succeeded } = await this.#db.txn(transaction, { lock: this.#lock })
      if (!succeeded) throw new Error(`${key} has changed`)
    })
    if (!isWritten) return
    const isSeen = (): boolean => this.#settings.value[name] === value
    await until(`${name} becomes ${value}`, isSeen, WATCH_LIMIT_MS).then(
      () => this.#seenSettings++,
      (error: unknown) => this.#missedSettings.push(briefReason(error)),
    )
  }

  async #read(key: string): Promise<StoredKey | undefined> {
    const stored = await this.#db.get(key)
    this.ledger.read(key, stored?.value)
    return stored
  }
}

/** Holds the lock until it is lost, or the client closes. */
function holdLock(db: Client): Promise<HeldLock> {
  return new Promise((resolve, reject) => {
    const work = (lock: HeldLock): Promise<unknown> => {
      resolve(lock)
      return new Promise((release) => lock.signal.addEventListener('abort', release))
    }
    db.withLock(LOCK, work, { ttl: TTL_SECONDS, waitMs: 0 }).catch(reject)
  })
}
