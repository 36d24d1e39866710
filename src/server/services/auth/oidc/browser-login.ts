/**
 * The authorization code flow with PKCE, for the console and `quorate login`. The member talks to
 * the issuer, so a client needs neither the issuer's CA nor its permission for cross-origin calls.
 */

import * as oauth from 'oauth4webapi'
import { reasonOf } from '../../../../base/reason.ts'
import type {
  BeginRequest,
  BeginResponseInput,
  LoginAttempt,
} from '../../../../codec/generated/loginpb.ts'
import type { IssuerSettings } from '../../../../config/oidc-issuers.ts'
import { StatusError } from '../../../../rpc/status.ts'
import { etcdError } from '../../../errors.ts'
import { endpointOf } from './issuer-fetch.ts'
import type { IssuerKeys, IssuerPorts } from './issuer-keys.ts'
import { issuerFailure, tokenRefusal } from './token-errors.ts'

/** Limits the requests in flight to one issuer, because their callers have no login yet. */
const EXCHANGES_MAX = 32
/** The standard claims for names that need a scope besides `openid`. */
const SCOPES = new Map([
  ['email', 'email'],
  ['preferred_username', 'profile'],
])

/** The caller must still verify the signature of `token`. */
export interface ExchangedTokens {
  readonly token: string
  readonly refreshToken: string
}

export class BrowserLogin {
  readonly #settings: IssuerSettings
  readonly #client: oauth.Client
  readonly #keys: IssuerKeys
  readonly #ports: IssuerPorts
  #exchanges = 0

  constructor(settings: IssuerSettings, clientId: string, keys: IssuerKeys, ports: IssuerPorts) {
    this.#settings = settings
    this.#client = { client_id: clientId }
    this.#keys = keys
    this.#ports = ports
  }

  begin({ issuer, redirectUri, offline }: BeginRequest): Promise<BeginResponseInput> {
    return this.#withIssuer(async (metadata) => {
      const state = oauth.generateRandomState()
      const nonce = oauth.generateRandomNonce()
      const verifier = oauth.generateRandomCodeVerifier()
      const isOffline = offline && metadata.scopes_supported?.includes('offline_access') === true
      const scopes = ['openid', SCOPES.get(this.#settings.claim), isOffline && 'offline_access']
      const parameters = {
        response_type: 'code',
        client_id: this.#client.client_id,
        redirect_uri: redirectUri,
        scope: scopes.filter(Boolean).join(' '),
        state,
        nonce,
        code_challenge: await oauth.calculatePKCECodeChallenge(verifier),
        code_challenge_method: 'S256',
        // OpenID Connect Core, section 11, requires this for offline access.
        ...(isOffline && { prompt: 'consent' }),
      }
      const url = endpointOf(this.#settings, metadata.authorization_endpoint)
      for (const [name, value] of Object.entries(parameters)) url.searchParams.set(name, value)
      return { url: url.href, attempt: { issuer, redirectUri, state, nonce, verifier } }
    })
  }

  finish(attempt: LoginAttempt, query: string): Promise<ExchangedTokens> {
    const { redirectUri, state, nonce, verifier } = attempt
    const client = this.#client
    return this.#withIssuer(async (metadata) => {
      // This checks the state, and the issuer's name as RFC 9207 asks.
      const code = oauth.validateAuthResponse(metadata, client, new URLSearchParams(query), state)
      const response = await oauth.authorizationCodeGrantRequest(
        ...[metadata, client, oauth.None(), code, redirectUri, verifier, this.#keys.http],
      )
      const expected = { expectedNonce: nonce, requireIdToken: true }
      return tokensIn(
        await oauth.processAuthorizationCodeResponse(metadata, client, response, expected),
      )
    })
  }

  renew(refreshToken: string): Promise<ExchangedTokens> {
    const client = this.#client
    return this.#withIssuer(async (metadata) => {
      const response = await oauth.refreshTokenGrantRequest(
        ...[metadata, client, oauth.None(), refreshToken, this.#keys.http],
      )
      return tokensIn(await oauth.processRefreshTokenResponse(metadata, client, response))
    })
  }

  async #withIssuer<Result>(
    work: (metadata: oauth.AuthorizationServer) => Promise<Result>,
  ): Promise<Result> {
    const { metadata } = await this.#keys.current()
    if (this.#exchanges >= EXCHANGES_MAX) throw etcdError('too-many-requests')
    this.#exchanges++
    try {
      return await work(metadata)
    } catch (error) {
      throw error instanceof StatusError ? error : this.#statusOf(error)
    } finally {
      this.#exchanges--
    }
  }

  #statusOf(error: unknown): StatusError {
    const isDenied =
      error instanceof oauth.AuthorizationResponseError || error instanceof oauth.ResponseBodyError
    if (isDenied) return tokenRefusal(`the issuer responded with ${error.error.slice(0, 100)}`)
    // The library gives its own errors such a code, and those about its arguments the second kind.
    const { code = '' } = error as { readonly code?: string }
    const isInvalid = /^(OAUTH_|ERR_INVALID_ARG_)/.test(code)
    if (isInvalid && code !== oauth.RESPONSE_IS_NOT_CONFORM) return tokenRefusal(reasonOf(error))
    const { url: issuer } = this.#settings
    this.#ports.logger.warn('a request to an issuer failed', { issuer, reason: reasonOf(error) })
    return issuerFailure(issuer)
  }
}

function tokensIn(response: oauth.TokenEndpointResponse): ExchangedTokens {
  if (response.id_token === undefined) throw tokenRefusal('the issuer sent no ID token')
  return { token: response.id_token, refreshToken: response.refresh_token ?? '' }
}
