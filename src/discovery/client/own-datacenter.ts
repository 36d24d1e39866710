/** Asks the servers whether a name is that of their own data center; only they know it. */

import type { ClientOptions } from '../../client/etcd-client.ts'
import { readPage } from '../../client/page.ts'

export async function isOwnDatacenter(options: ClientOptions, name: string): Promise<boolean> {
  for (const endpoint of options.endpoints) {
    try {
      const { body } = await readPage(endpoint, '/services/datacenter', options)
      return (JSON.parse(body) as { readonly name?: string }).name === name
    } catch {
      // The server is down or is not Quorate. Try the next one.
    }
  }
  return false
}
