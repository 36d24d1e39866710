/**
 * The page's way to its server: the JSON API of etcd below `v3/`, and what that cannot tell below
 * `api/`. Both are relative to the page, wherever a proxy has put it.
 */

import { signal } from '@preact/signals'

/** gRPC's codes that say who is asked to log in. */
const UNAUTHENTICATED = 16
const NO_USER = 'etcdserver: user name is empty'

/** In memory alone: it is gone with the tab. */
const token = signal('')
/** The user that logged in; empty while nobody has. */
export const user = signal('')
/** The server wants to know who asks. */
export const needsLogin = signal(false)

export class ServerError extends Error {
  /** gRPC's; 0 when the server did not answer. */
  readonly code: number

  constructor(message: string, code: number) {
    super(message)
    this.code = code
  }
}

export async function ask<Answer>(
  path: string,
  question: object,
  abort?: AbortSignal,
): Promise<Answer> {
  const response = await send(path, question, abort)
  return (await response.json()) as Answer
}

export async function logIn(name: string, password: string): Promise<void> {
  const answer = await ask<{ token?: string }>('v3/auth/authenticate', { name, password })
  token.value = answer.token ?? ''
  user.value = name
  needsLogin.value = false
}

export function logOut(): void {
  token.value = ''
  user.value = ''
  needsLogin.value = true
}

/** Each message of a stream as it comes. Ends when `abort` says so; throws when the stream breaks. */
export async function* stream<Message>(
  path: string,
  question: object,
  abort: AbortSignal,
): AsyncGenerator<Message, void> {
  const response = await send(path, question, abort)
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

async function send(path: string, question: object, abort?: AbortSignal): Promise<Response> {
  const headers: Record<string, string> = { 'content-type': 'application/json' }
  if (token.value !== '') headers['authorization'] = token.value
  const body = JSON.stringify(question)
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
