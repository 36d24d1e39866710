/**
 * The connection settings of the package's functions. This file has types only: users import it.
 */

import type { ConnectionOptions, SecureContextOptions } from 'node:tls'

export type CertificateChecks = Pick<
  ConnectionOptions,
  'servername' | 'rejectUnauthorized' | 'checkServerIdentity'
>

export interface ClientTlsOptions extends SecureContextOptions, CertificateChecks {}

type NoOptions = { readonly [Name in keyof ClientTlsOptions]?: never }

/**
 * It declares the options as absent, so that a program can read `tls?.ca` without narrowing the
 * type.
 */
interface TlsFunction extends NoOptions {
  (): ClientTlsOptions
}

/** The source of an identity token: a file or a command. It is read again for each login. */
export interface IdentityToken {
  readonly file?: string | undefined
  /** Runs in a shell, and prints the token. */
  readonly command?: string | undefined
  /** The name to send with the token. A token of a company login needs none. */
  readonly user?: string | undefined
}

/** The cluster to connect to, and the credentials. */
export interface ClusterAddress {
  /**
   * `host:port` or URLs, as a list or separated by commas. The next is used when one fails.
   * Defaults to 127.0.0.1:2379.
   */
  readonly endpoints?: string | readonly string[] | undefined
  readonly user?: { readonly name: string; readonly password: string } | undefined
  /** Logs in with a token instead of `user`. */
  readonly identityToken?: IdentityToken | undefined
  /** A function is called for each connection, so it can read a certificate that gets renewed. */
  readonly tls?: ClientTlsOptions | TlsFunction | undefined
}

/** Text, which is stored as UTF-8, or bytes. A type with a `Key` parameter defaults to text. */
export type AnyKey = string | Uint8Array

/** Every function that connects takes these. */
export interface SharedOptions<Key = string> extends ClusterAddress {
  /** Precedes every key in the cluster, and is removed from the keys that you read. */
  readonly namespace?: Key | undefined
  /**
   * Limits each request, including its retries. Defaults to 15,000 in `connect`, and else to 5,000.
   */
  readonly timeoutMs?: number | undefined
  /** Called for problems that the client outlasts by itself. */
  readonly onProblem?: ((reason: string) => void) | undefined
}
