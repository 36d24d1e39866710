/** Whether a data centre is the one that the servers are in: they alone know its name. */

import type { ClientOptions } from '../../client/etcd-client.ts'
import { readPage } from '../../client/page.ts'

export async function isOwnDatacenter(options: ClientOptions, name: string): Promise<boolean> {
  for (const endpoint of options.endpoints) {
    try {
      const { body } = await readPage(endpoint, '/services/datacenter', options)
      return (JSON.parse(body) as { readonly name?: string }).name === name
    } catch {
      // The next one may be there, or be no server of another program.
    }
  }
  return false
}
