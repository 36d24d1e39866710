// Preloaded into the pods of local-kubernetes.ts. Resolves the names in the file CLUSTER_HOSTS, and no others.

import dns from 'node:dns'
import { readFileSync } from 'node:fs'
import { syncBuiltinESMExports } from 'node:module'
import { isIP } from 'node:net'

const hosts = () => JSON.parse(readFileSync(process.env.CLUSTER_HOSTS, 'utf8'))

dns.promises.lookup = async (name, options) => {
  const address = isIP(name) === 0 ? hosts()[name] : name
  if (address === undefined) throw Object.assign(new Error(`no ${name}`), { code: 'ENOTFOUND' })
  return options?.all ? [{ address, family: 4 }] : { address, family: 4 }
}
dns.lookup = (name, ...rest) => {
  const callback = rest.pop()
  dns.promises.lookup(name, rest[0]).then(
    (found) => (Array.isArray(found) ? callback(null, found) : callback(null, found.address, 4)),
    (error) => callback(error),
  )
}
syncBuiltinESMExports()
