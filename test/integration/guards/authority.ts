/** Creates certificates with openssl, as an operator would. */

import { execFileSync } from 'node:child_process'
import { readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { revocationList } from '../../support/certificates.ts'

/** Paths of PEM files. */
export interface Identity {
  readonly cert: string
  readonly key: string
}

const NEW_CERTIFICATE = 'req -x509 -newkey ec -pkeyopt ec_paramgen_curve:prime256v1 -nodes -days 2'
let count = 0

export class Authority {
  readonly own: Identity
  readonly #folder: string
  readonly #isIntermediate: boolean

  constructor(folder: string, above?: Authority) {
    this.#folder = folder
    this.#isIntermediate = above !== undefined
    this.own = this.#create(`authority ${count}`, above, ['basicConstraints=CA:TRUE'])
  }

  /** `hosts` as in "IP:127.0.0.1,DNS:localhost". The file includes an intermediate authority. */
  issue(name: string, hosts: string, usage = 'serverAuth,clientAuth'): Identity {
    const names = hosts === '' ? [] : [`subjectAltName=${hosts}`]
    const issued = this.#create(name, this, [...names, `extendedKeyUsage=${usage}`])
    if (this.#isIntermediate) writeFileSync(issued.cert, readFileSync(this.own.cert), { flag: 'a' })
    return issued
  }

  /** Returns the path of a revocation list. */
  revoke(...identities: readonly Identity[]): string {
    const path = join(this.#folder, `${++count}.crl`)
    const texts = identities.map(({ cert }) => ({ cert: readFileSync(cert, 'utf8'), key: '' }))
    writeFileSync(path, revocationList(...texts))
    return path
  }

  #create(name: string, signer: Authority | undefined, extensions: readonly string[]): Identity {
    const base = join(this.#folder, String(++count))
    const files = { cert: `${base}.pem`, key: `${base}-key.pem` }
    const words = [
      ...NEW_CERTIFICATE.split(' '),
      ...['-config', '/dev/null', '-subj', `/CN=${name}`, '-out', files.cert, '-keyout', files.key],
      ...(signer === undefined ? [] : ['-CA', signer.own.cert, '-CAkey', signer.own.key]),
      ...extensions.flatMap((extension) => ['-addext', extension]),
    ]
    execFileSync('openssl', words, { stdio: 'pipe' })
    return files
  }
}
