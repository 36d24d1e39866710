/**
 * The page's HTTP client: etcd's JSON API is at `v3/`, and the console's own API at `api/`. Both
 * paths are relative, so they work wherever a proxy mounts the page.
 */

import { signal } from '@preact/signals'

/** The errors that mean the user must log in. */
const UNAUTHENTICATED = 16
const NO_USER = 'etcdserver: user name is empty'

/** Kept only in memory, so it is gone when the tab closes. */
const token = signal('')
/** The logged-in user; empty if there is none. */
export const user = signal('')
/** Whether the server requires a login. */
export const needsLogin = signal(false)

export class ServerError extends Error {
  /** The gRPC code; 0 if the server did not respond. */
  readonly code: number

  constructor(message: string, code: number) {
    super(message)
    this.code = code
  }
}

export async function ask<Body>(path: string, payload: object, abort?: AbortSignal): Promise<Body> {
  const response = await send(path, payload, abort)
  return (await response.json()) as Body
}

export async function logIn(name: string, password: string): Promise<void> {
  const result = await ask<{ token?: string }>('v3/auth/authenticate', { name, password })
  token.value = result.token ?? ''
  user.value = name
  needsLogin.value = false
}

export function logOut(): void {
  token.value = ''
  user.value = ''
  needsLogin.value = true
}

/** Yields each message of a stream. Stops on `abort`, and throws if the stream breaks. */
export async function* stream<Message>(
  path: string,
  payload: object,
  abort: AbortSignal,
): AsyncGenerator<Message, void> {
  const response = await send(path, payload, abort)
  const reader = response.body?.pipeThrough(new TextDecoderStream()).getReader()
  if (reader === undefined) return
  let rest = ''
  for (;;) {
    const { done, value } = await reader.read()
    if (done) return
    const lines = (rest + value).split('\n')
    rest = lines.pop() ?? ''
    for (const line of lines) yield messageOf<Message>(line)
  }
}

async function send(path: string, payload: object, abort?: AbortSignal): Promise<Response> {
  const headers: Record<string, string> = { 'content-type': 'application/json' }
  if (token.value !== '') headers['authorization'] = token.value
  const body = JSON.stringify(payload)
  const request = { method: 'POST', headers, body, ...(abort && { signal: abort }) }
  let response: Response
  try {
    response = await fetch(path, request)
  } catch (error) {
    if (abort?.aborted === true) throw error
    throw new ServerError('', 0)
  }
  if (response.ok) return response
  throw await errorOf(response)
}

async function errorOf(response: Response): Promise<ServerError> {
  const text = await response.text()
  const error = new ServerError(text, response.status)
  try {
    const { message, code } = JSON.parse(text) as { message: string; code: number }
    if (code === UNAUTHENTICATED || message === NO_USER) {
      user.value = ''
      token.value = ''
      needsLogin.value = true
    }
    return new ServerError(message, code)
  } catch {
    return error
  }
}

function messageOf<Message>(line: string): Message {
  const { result, error } = JSON.parse(line) as {
    readonly result: Message
    readonly error?: { readonly message: string; readonly code: number }
  }
  if (error !== undefined) throw new ServerError(error.message, error.code)
  return result
}
