import { once } from 'node:events'
import type { Socket } from 'node:net'
import { Duplex, PassThrough } from 'node:stream'
import { connect } from 'node:tls'
import { expect, onTestFinished, test, vi } from 'vitest'
import { EarlyClients } from '../../../src/main/listeners/early-clients.ts'

const SECURE_URL = { host: '127.0.0.1', port: 2379, href: 'https://127.0.0.1:2379' }

async function helloWith(ALPNProtocols: string[]): Promise<Buffer> {
  const writable = new PassThrough()
  const socket = Duplex.from({ readable: new PassThrough(), writable })
  connect({ socket, ALPNProtocols })
  return ((await once(writable, 'data')) as [Buffer])[0]
}

test.each([
  { protocols: ['h2', 'http/1.1'], afterMs: 499, isHeld: true },
  { protocols: ['h2', 'http/1.1'], afterMs: 500, isHeld: false },
  { protocols: [], afterMs: 500, isHeld: false },
  { protocols: ['h2'], afterMs: 4999, isHeld: true },
  { protocols: ['grpc-exp', 'h2'], afterMs: 4999, isHeld: true },
  { protocols: ['h2'], afterMs: 5000, isHeld: false },
])(
  'a TLS client that offers $protocols is held $afterMs ms into a start: $isHeld',
  async ({ protocols, afterMs, isHeld }) => {
    const hello = await helloWith(protocols)
    vi.useFakeTimers({ toFake: ['setTimeout', 'clearTimeout'] })
    onTestFinished(() => void vi.useRealTimers())
    const accept = vi.fn<() => void>()
    const early = new EarlyClients({ accept }, 10)
    const socket = new PassThrough()
    early.accept(socket as Duplex as Socket, SECURE_URL)
    socket.write(hello)
    await vi.advanceTimersByTimeAsync(afterMs)
    expect(early.take(SECURE_URL)).toHaveLength(isHeld ? 1 : 0)
    expect(accept).toHaveBeenCalledTimes(isHeld ? 0 : 1)
    expect(socket.read()).toEqual(hello)
  },
)
