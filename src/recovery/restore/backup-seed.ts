/** --restore-if-empty: the start of a member that has no data, if no other member has any either. */

import { randomUUID } from 'node:crypto'
import type { BackupStore } from '../../backup/backup-store.ts'
import { restoreFolder } from '../../backup/folder-restore.ts'
import { latestNote, type Signature } from '../../backup/member-notes.ts'
import { ownersOf, predecessorsOf, writePlaceRecord } from '../../backup/place-record.ts'
import type { BackupClock } from '../../backup/ports.ts'
import type { Logger } from '../../base/ports.ts'
import { reasonOf } from '../../base/reason.ts'
import type { Config } from '../../config/config.ts'
import { FLAGS } from '../../config/flags.ts'
import type { OfferTexts, Seed } from '../../server/bootstrap/seed.ts'
import type { restoreHistory } from '../../server/etcd-files/etcd-restore.ts'
import { isOwnBackup } from './backup-owner.ts'
import { findLiveWriter } from '../place/live-writer.ts'
import { decodeOffer, encodeOffer, offerOf, type Offer } from './offer.ts'
import { surveyPlace, type SavedState, type Survey } from '../place/place-survey.ts'
import type { PlaceName } from '../place/place-texts.ts'
import { chooseMember, doubtAbout, type Offers } from './restore-choice.ts'
import { doubtText, restoreRemedies, unusableText, type RestoreRemedies } from './restore-texts.ts'

/** The settings of a member without data. */
export type StartSettings = Pick<
  Config,
  'name' | 'dataDirectory' | 'walDirectory' | 'initialCluster' | 'initialClusterToken' | 'discovery'
>

export interface StartParts {
  readonly config: StartSettings
  readonly signature: Signature
  readonly place: PlaceName
  readonly openStore: () => Promise<BackupStore>
  readonly clock: BackupClock
  readonly logger: Logger
  /** Ends a wait. */
  readonly signal: AbortSignal
  /** Turns the restored records into a data directory. */
  readonly build?: typeof restoreHistory
  /** Returns a text that no earlier restore has used. */
  readonly newNonce?: () => string
}

/** A mount may come late, so a member that waits looks at its place again and again. */
const LOOK_AGAIN_MS = 5000

export class BackupSeed implements Seed {
  readonly #parts: StartParts
  #offer: Offer | undefined
  #isLooking = false
  #nextLookMs = -Infinity

  constructor(parts: StartParts) {
    this.#parts = parts
  }

  get offer(): string | undefined {
    return this.#offer && encodeOffer(this.#offer)
  }

  get mayFoundEmpty(): boolean {
    return this.#offer?.kind === 'empty'
  }

  get awaited(): string {
    const { location } = this.#parts.place
    if (this.#offer === undefined) return `${location} to respond`
    if (this.#offer.kind !== 'empty') return 'all members to have --restore-if-empty'
    return `a backup in ${location}, which is empty or not mounted`
  }

  /** A problem with the place stops only a restore, and never a member that can rejoin its cluster. */
  look(): void {
    const { config, clock } = this.#parts
    if (this.#isLooking || clock.nowMs() < this.#nextLookMs) return
    this.#isLooking = true
    void this.#survey()
      .then(
        ({ survey }) => offerOf(survey, config.name),
        (): Offer => ({ kind: 'unusable' }),
      )
      .then((offer) => {
        this.#offer = offer
        this.#isLooking = false
        this.#nextLookMs = clock.nowMs() + LOOK_AGAIN_MS
      })
  }

  choose(texts: OfferTexts): string | undefined {
    const offers = decodeOffers(texts)
    return offers.size === texts.size ? chooseMember(offers) : undefined
  }

  async fill(...[identityOf, texts]: Parameters<Seed['fill']>): Promise<string | undefined> {
    try {
      return await this.#restore(identityOf, decodeOffers(texts))
    } catch (error) {
      return `no member has data, and the backup does not restore by itself: ${reasonOf(error)}`
    }
  }

  async #restore(
    identityOf: Parameters<Seed['fill']>[0],
    offers: Offers,
  ): Promise<string | undefined> {
    const { config, place, logger, build, newNonce = randomUUID } = this.#parts
    const { store, survey } = await this.#survey()
    const state = await this.#chooseState(store, survey, offers)
    await this.#outlastOwner(store, survey, state)

    logger.warn('no member has data; restoring the backup', { place: place.location })
    // A second restore of the same state must not be taken for the first one's cluster.
    const nonce = newNonce()
    const highest = [...offers.values()].map((one) =>
      'highestRevision' in one ? one.highestRevision : 0,
    )
    const restored = await restoreFolder(
      store,
      {
        dataDirectory: config.dataDirectory,
        walDirectory: config.walDirectory,
        allowsOtherFiles: true,
        family: state.plan.clusterId,
        bumpRevision: undefined,
        unattended: { highestRevision: Math.max(...highest) },
        identityOf: (suffix) => identityOf(suffix + nonce),
      },
      logger,
      build,
    )
    if (!restored.ok) return restored.message
    logger.warn('restored the backup; later writes are lost', {
      'backup-revision': restored.sourceRevision,
      'backup-time': new Date(restored.timeMs).toISOString(),
      keys: restored.keys,
      revision: restored.revision,
    })
    if (survey.record !== undefined) {
      const owner = restored.clusterId
      const formerOwners = predecessorsOf(owner, ownersOf(survey.record))
      const record = { id: survey.record.id, owner, formerOwners, isClaimed: false }
      // If this fails, the new cluster watches the place once more, and then takes it over.
      await writePlaceRecord(store, record).catch(() => undefined)
    }
    return undefined
  }

  /** Throws unless the place has the newest state of this cluster, which may accept writes. */
  async #chooseState(store: BackupStore, survey: Survey, offers: Offers): Promise<SavedState> {
    const { config, place } = this.#parts
    const { location } = place
    const remedies = this.#remedies()
    const state = survey.newest
    if (state.kind !== 'saved') throw new Error(unusableText(place, survey, state, remedies))
    const { clusterId, history } = state.plan
    if (!(await isOwnBackup(store, survey, state.plan, this.#parts))) {
      throw new Error(
        `${location} belongs to cluster ${clusterId}, which had another --initial-cluster-token or ` +
          `other addresses: give this cluster its own --backup-to; ${remedies.toCopy(history)}`,
      )
    }
    const role = latestNote(survey.notes, clusterId)?.role
    if (role === 'fenced') {
      throw new Error(
        `the cluster in ${location} was fenced for the promotion of its standby, which may accept ` +
          `writes now: set this one up with --standby-of; if the standby was not promoted, ${remedies.toRestore(history)}`,
      )
    }
    if (role === 'standby') {
      throw new Error(
        `${location} is the backup of a standby, whose source may accept writes: start with ` +
          `--standby-of instead; if the source is gone for good, ${remedies.toRestore(history)}`,
      )
    }
    const own = new Map(offers).set(config.name, offerOf(survey, config.name))
    const doubt = doubtAbout(config.name, survey, state, own)
    if (doubt !== undefined) throw new Error(doubtText(place, doubt, history, remedies))
    return state
  }

  /** A cluster with copied flags must not restore, and then replace, one that is running. */
  async #outlastOwner(
    store: BackupStore,
    { record, notes }: Survey,
    { plan }: SavedState,
  ): Promise<void> {
    const { place, clock, logger, signal } = this.#parts
    const found = await findLiveWriter({
      store,
      clock,
      notes,
      isWatched: (clusterId) => clusterId === plan.clusterId || clusterId === record?.owner,
      onWait: (seconds) => {
        const fields = { place: place.location, seconds }
        logger.warn('no member has data; waiting to see that no cluster writes the backup', fields)
      },
      isCancelled: async () => signal.aborted,
    })
    if (found === 'cancelled') throw new Error('startup was aborted')
    if (found === 'live') {
      throw new Error(
        `a running cluster writes to ${place.location}: if this member belongs to it, add the ` +
          'others to --initial-cluster; otherwise give this cluster its own --backup-to',
      )
    }
  }

  async #survey(): Promise<{ readonly store: BackupStore; readonly survey: Survey }> {
    const store = await this.#parts.openStore()
    return { store, survey: await surveyPlace(store) }
  }

  #remedies(): RestoreRemedies {
    return restoreRemedies(this.#parts.place, restoreFlagsOf(this.#parts.config))
  }
}

/** Returns the flags with which `quorate restore` creates this member. */
export function restoreFlagsOf(config: StartSettings): string[] {
  const { name, dataDirectory, walDirectory, initialCluster, initialClusterToken: token } = config
  const members = initialCluster.ok ? initialCluster.members : []
  const listed = members.flatMap((member) => member.peerUrls.map((url) => `${member.name}=${url}`))
  const flags = {
    '--name': name,
    '--data-dir': dataDirectory,
    '--wal-dir': walDirectory,
    '--initial-advertise-peer-urls': members.find((one) => one.name === name)?.peerUrls.join(),
    '--initial-cluster': listed.join() || undefined,
    '--initial-cluster-token': token === FLAGS['initial-cluster-token'].default ? undefined : token,
  }
  return Object.entries(flags).flatMap(([flag, value]) =>
    value === undefined ? [] : [flag, value],
  )
}

/** Leaves out the members whose seed is no backup. */
function decodeOffers(texts: OfferTexts): Offers {
  const offers = new Map<string, Offer>()
  for (const [name, text] of texts) {
    const offer = decodeOffer(text)
    if (offer !== undefined) offers.set(name, offer)
  }
  return offers
}
