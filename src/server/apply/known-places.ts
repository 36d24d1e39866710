/**
 * The backup places that the cluster has used, and how far it has got in each. A member compares its
 * place with this, and so notices a missing mount, an old copy, or a later owner.
 *
 * Releases up to 0.5.0 drop this state, so a member that has run one may lack it. No outcome and no
 * hash depends on it.
 */

import { isCount, isFlag, isListOf, isTexts, type Fields } from '../../base/field.ts'
import type { PlaceTag, PlaceUse } from '../../codec/quoratepb.ts'
import type { MemberId } from '../../raft/types.ts'

export interface KnownPlace {
  readonly id: string
  /** --backup-to of the member that has used it last. */
  readonly location: string
  /** The members that use it now. */
  readonly members: readonly MemberId[]
  /** The highest owner number that the cluster has held there, or 0. */
  readonly number: number
  /** The cluster's own owner files from `number` on, including those that it is about to create. */
  readonly tags: readonly PlaceTag[]
  /** The end of the last file that the cluster has saved there. Both are 0 before the first. */
  readonly savedRevision: number
  readonly savedTimeMs: number
  /** Another writer was running there, so the cluster never takes it by itself. */
  readonly isContested: boolean
}

const UNUSED_PLACES_MAX = 8
/** A member repeats the tag of a failed attempt, so only leaders that overlap add more than two. */
const TAGS_MAX = 16
const NOTHING_HELD = { number: 0, tags: [], savedRevision: 0, savedTimeMs: 0 } as const

export class KnownPlaces {
  /** The most recently used comes first. */
  list: readonly KnownPlace[]

  constructor(list: readonly KnownPlace[] = []) {
    this.list = list
  }

  /** Records that a member uses a place, and no other. Removed members use none. */
  use(memberId: MemberId, use: PlaceUse, isMember: (id: MemberId) => boolean): void {
    const { placeId: id, location } = use
    const places = this.list.map((place) => ({
      ...place,
      members: place.members.filter((one) => one !== memberId && isMember(one)),
    }))
    const empty = { ...NOTHING_HELD, id, location, members: [], isContested: false }
    const known = places.find((place) => place.id === id) ?? empty
    const used = {
      ...advanced(known, use),
      location,
      members: [...known.members, memberId],
      isContested: known.isContested || use.isContested,
    }
    const others = places.filter((place) => place.id !== id)
    const forgotten = others.filter(({ members }) => members.length === 0).slice(UNUSED_PLACES_MAX)
    this.list = [used, ...others.filter((place) => !forgotten.includes(place))]
  }

  /** After --force-new-cluster, the cluster has to take its place like a newcomer. */
  release(): void {
    this.list = this.list.map((place) => ({ ...place, ...NOTHING_HELD }))
  }
}

/** A former leader's late report has a lower number, and changes nothing. */
function advanced(known: KnownPlace, use: PlaceUse): KnownPlace {
  const { number, savedRevision, savedTimeMs } = use
  if (number < known.number) return known
  const added = use.tags.filter((one) => !hasTag(known, one))
  const tags = [...known.tags, ...added].filter((one) => one.number >= number).slice(-TAGS_MAX)
  return { ...known, number, tags, ...(savedRevision > 0 && { savedRevision, savedTimeMs }) }
}

export function hasTag({ tags }: KnownPlace, { number, text }: PlaceTag): boolean {
  return tags.some((one) => one.number === number && one.text === text)
}

export function isKnownPlace(place: Fields<KnownPlace>): boolean {
  return (
    isTexts([place.id, place.location]) &&
    isTexts(place.members) &&
    [place.number, place.savedRevision, place.savedTimeMs].every(isCount) &&
    isListOf<PlaceTag>(place.tags, ({ number, text }) => isCount(number) && isTexts([text])) &&
    isFlag(place.isContested)
  )
}
