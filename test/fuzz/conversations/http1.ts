/** The conversations of the HTTP/1 law, for a client that may also stop reading, or reset. */

import type { ConversationGenerator } from './conversation.ts'
import { BAD_REQUESTS, CLIENT_CALLS, conversations, LAST_REQUESTS } from './http1-requests.ts'

export const HTTP1: ConversationGenerator = {
  name: 'HTTP/1',
  listeners: ['client', 'client', 'metrics', 'peer'],
  turns: () =>
    conversations(CLIENT_CALLS, BAD_REQUESTS, LAST_REQUESTS).map(({ steps }) => {
      const turns: string[] = []
      for (const { request, waits } of steps)
        turns.push((waits ? '' : (turns.pop() ?? '')) + request.head + request.payload)
      return turns.map((text) => Buffer.from(text, 'latin1'))
    }),
}
