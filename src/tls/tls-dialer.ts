/** Connections with TLS to other members, whose certificates are checked by the same rules. */

import { isIP } from 'node:net'
import type { TLSSocket } from 'node:tls'
import type { Logger } from '../base/ports.ts'
import { refusalOf } from './certificate-rules.ts'
import { nodeTls } from './node-tls.ts'
import { RenewedFiles } from './renewed-files.ts'
import type { TlsSettings } from './tls-settings.ts'

export interface DialingTls {
  /** Its certificate is shown to whom asks for one; it may have none. */
  readonly settings: TlsSettings
  /** Every answer is believed: nobody can know certificates that members make themselves. */
  readonly isUnchecked: boolean
}

export class TlsDialer {
  readonly #dialing: DialingTls
  readonly #logger: Logger
  #files: RenewedFiles | undefined

  constructor(dialing: DialingTls, logger: Logger) {
    this.#dialing = dialing
    this.#logger = logger
  }

  /** Emits secureConnect when the other side is who it should be. Throws when files are of no use. */
  connect({ host, port }: { readonly host: string; readonly port: number }): TLSSocket {
    const { settings, isUnchecked } = this.#dialing
    const { context, revoked } = this.#openFiles().current()
    const { checkServerIdentity, connect } = nodeTls()
    const socket = connect({
      host,
      port,
      secureContext: context,
      ...(isIP(host) === 0 ? { servername: host } : {}),
      rejectUnauthorized: !isUnchecked,
      checkServerIdentity: (name, certificate) => {
        // Node hands out the server's certificate only once: a second call finds none.
        const refusal = refusalOf(socket.getPeerX509Certificate(), settings, revoked)
        return refusal === undefined ? checkServerIdentity(name, certificate) : new Error(refusal)
      },
    })
    return socket
  }

  /** Late: most clusters have no https URL, and authorities take a while to read. */
  #openFiles(): RenewedFiles {
    if (this.#files !== undefined) return this.#files
    const opened = RenewedFiles.open(this.#dialing.settings, this.#logger)
    if (!opened.ok) throw new Error(opened.message)
    this.#files = opened.files
    return opened.files
  }
}
