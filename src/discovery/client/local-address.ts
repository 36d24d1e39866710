/** Finds the local address that reaches the cluster, which others on that network can use too. */

import { lookup } from 'node:dns/promises'
import { networkInterfaces } from 'node:os'
import { Dialer } from '../../client/transport/dial.ts'
import { EtcdClient, type ClientOptions } from '../../client/etcd-client.ts'
import { isTemporary } from '../../client/retries/retry-policy.ts'
import { checkTcp } from './health-check.ts'

/** Loopback addresses, and those with a zone, such as fe80::1%eth0. */
const OF_THIS_MACHINE = /^127\.|^::1$|%/

export interface Machine {
  readonly addresses: () => readonly string[]
  readonly accepts: (host: string, port: number) => Promise<boolean>
}

const PROBE_MS = 1000
const THIS_MACHINE: Machine = {
  addresses: ownAddresses,
  accepts: (host, port) =>
    checkTcp(host, port, AbortSignal.timeout(PROBE_MS)).then(Boolean, () => false),
}

/**
 * A member on this machine is reached over loopback, so the address that it advertises is used
 * instead, unless the program at `port` listens only on loopback. Calls `warn` if the result does
 * not work on other machines.
 */
export async function localAddress(
  options: ClientOptions,
  port: number,
  warn: (problem: string) => void,
  { addresses, accepts } = THIS_MACHINE,
): Promise<string> {
  const address = await connectedAddress(options)
  if (!isOfThisMachine(address)) return address
  const advertised = await memberAddresses(options)
  const shared = advertised.find((one) => !isOfThisMachine(one) && addresses().includes(one))
  // A program that is still starting accepts no connection at either address.
  if (shared && (!(await accepts(address, port)) || (await accepts(shared, port)))) return shared
  warn(`uses the address ${address}, which other machines cannot reach`)
  return address
}

async function connectedAddress(options: ClientOptions): Promise<string> {
  const socket = new AbortController()
  const { session } = await new Dialer(options).dial(socket.signal)
  const address = (session.socket.localAddress ?? '127.0.0.1').replace(/^::ffff:/, '')
  session.destroy()
  socket.abort()
  return address
}

/** Returns the addresses that the connected member advertises, those for clients first. */
async function memberAddresses(options: ClientOptions): Promise<string[]> {
  const client = new EtcdClient(options)
  try {
    const { header, members } = await client.cluster.memberList({})
    const member = members.find(({ id }) => id === header?.memberId)
    const urls = member ? [...member.clientUrls, ...member.peerUrls] : []
    const hosts = urls.map((url) => new URL(url).hostname.replaceAll(/[[\]]/g, ''))
    const found = await Promise.all(
      hosts.map((host) => lookup(host, { all: true }).catch(() => [])),
    )
    return found.flat().map(({ address }) => address)
  } catch (error) {
    if (isTemporary(error)) throw error
    return []
  } finally {
    await client.close()
  }
}

function ownAddresses(): string[] {
  try {
    return Object.values(networkInterfaces()).flatMap((all = []) => all.map((one) => one.address))
  } catch {
    // A sandbox may forbid the netlink socket that this needs.
    return []
  }
}

export function isOfThisMachine(address: string): boolean {
  return OF_THIS_MACHINE.test(address)
}
