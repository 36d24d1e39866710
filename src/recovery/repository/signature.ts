/** Recognizes a cluster by its members' settings, which outlast its data and its id. */

import type { MemberNote, Signature } from '../../backup/member-notes.ts'
import { haveCommonUrl } from '../../base/address.ts'
import type { Config } from '../../config/config.ts'
import { FLAGS } from '../../config/flags.ts'

export const DEFAULT_TOKEN = FLAGS['initial-cluster-token'].default

/** Takes the settings as given, because a port 0 is bound to another port at each start. */
export function signatureOf(
  asked: Pick<Config, 'initialClusterToken' | 'initialAdvertisePeerUrls'>,
): Signature {
  const peerUrls = asked.initialAdvertisePeerUrls.map(({ href }) => href)
  return { token: asked.initialClusterToken, peerUrls }
}

/**
 * Whether a member with these settings wrote one of the notes. A token names a cluster wherever it
 * runs. Many clusters keep the default one, and then only the addresses tell them apart.
 */
export function hasSigned(notes: readonly MemberNote[], own: Signature): boolean {
  const isNamed = own.token !== DEFAULT_TOKEN
  return notes.some(({ signature }) => {
    if (signature?.token !== own.token) return false
    return isNamed || haveCommonUrl(signature.peerUrls, own.peerUrls)
  })
}
