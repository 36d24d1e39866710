/** The warnings of a preview whose writes would not fit in a quota. */

import { keysText, sizeText } from '../../base/amounts.ts'
import { quotedPrefix } from '../../base/quota-keys.ts'
import { RAISE_FOLDER_QUOTA } from '../../client/errors/no-room.ts'
import type { RoomNeed } from '../../revert/room-forecast.ts'

export function roomWarnings({ room, growth: { peakKeys, peakBytes } }: RoomNeed): string[] {
  const [quota, remedy] =
    room.key === ''
      ? ["the cluster's quota", 'raise --quota-backend-bytes']
      : [`the quota of ${quotedPrefix(room.key)}`, RAISE_FOLDER_QUOTA]
  const warning = (needed: string, left: string): string =>
    `Warning: this adds ${needed}, but ${quota} has room for ${left}, so it may stop partway; first ${remedy}`
  const exceeds = (needed: number, left: number): boolean => left >= 0 && needed > left
  return [
    ...(exceeds(peakKeys, room.keys) ? [warning(keysText(peakKeys), keysText(room.keys))] : []),
    ...(exceeds(peakBytes, room.bytes)
      ? [warning(`about ${sizeText(peakBytes)}`, sizeText(room.bytes))]
      : []),
  ]
}
