/** Finds a cluster's client URLs in DNS, for `--discovery-srv`. */

import type { SrvRecord } from 'node:dns'
import { lookUpSrv } from '../../server/bootstrap/search-domains.ts'

export async function discoverEndpoints(
  domain: string,
  serviceName: string,
  allowsHttp: boolean,
  lookUp: (name: string) => Promise<readonly SrvRecord[]> = lookUpSrv,
): Promise<readonly string[]> {
  const suffix = serviceName === '' ? '' : `-${serviceName}`
  const services = [
    { scheme: 'https', name: `_etcd-client-ssl${suffix}._tcp.${domain}` },
    ...(allowsHttp ? [{ scheme: 'http', name: `_etcd-client${suffix}._tcp.${domain}` }] : []),
  ]
  const found = await Promise.all(
    services.map(async ({ scheme, name }) => {
      const records = await lookUp(name).catch(() => [])
      return records.map((record) => `${scheme}://${record.name}:${record.port}`)
    }),
  )
  if (found.flat().length > 0) return found.flat()
  throw new Error(`found no SRV records for ${services.map(({ name }) => name).join(' or ')}`)
}
