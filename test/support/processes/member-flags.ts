/** The flags that give a server its name, folder and addresses. */

export interface MemberAddresses {
  readonly name: string
  readonly dataDirectory: string
  readonly clientUrl: string
  /** The URL that peers dial. */
  readonly peerUrl: string
}

export function memberFlags(
  member: MemberAddresses,
  listenPeerUrl = member.peerUrl,
): [flag: string, value: string][] {
  return [
    ['--name', member.name],
    ['--data-dir', member.dataDirectory],
    ['--listen-client-urls', member.clientUrl],
    ['--advertise-client-urls', member.clientUrl],
    ['--listen-peer-urls', listenPeerUrl],
    ['--initial-advertise-peer-urls', member.peerUrl],
  ]
}
