import assert from 'node:assert'
import { once } from 'node:events'
import fc from 'fast-check'
import { describe, expect, onTestFinished, test } from 'vitest'
import { copyingRequest, defineBidi, defineUnary } from '../../../src/rpc/engine.ts'
import { NativeEngine } from '../../../src/rpc/native/native-engine.ts'
import { ERROR, FRAME } from '../../../src/rpc/native/protocol.ts'
import {
  SMALL_REQUEST_BYTES,
  UploadPool,
  type Upload,
} from '../../../src/rpc/account/upload-pool.ts'
import { unlimitedHolder } from '../../../src/rpc/account/socket-holders.ts'
import { MemoryLedger } from '../../../src/rpc/account/ledger.ts'
import { deferred } from '../../support/deferred.ts'
import { EngineHarness, TEXT_CODEC } from '../engine-harness.ts'
import { data, frame, headers, message, RawClient, uint32 } from '../native/raw-client.ts'
import { holderIn, ledgerWith } from './doubles.ts'

/** Uploads get a sixteenth of the spare memory. */
const poolOf = (bytes: number): UploadPool =>
  new UploadPool(new MemoryLedger({ limitBytes: 2 ** 30, workBytes: 16 * bytes }))

test('an upload waits only while the pool is full and its connection has another one', () => {
  const step = fc.oneof(fc.record({ from: fc.nat(2) }), fc.record({ ends: fc.nat() }))
  fc.assert(
    fc.property(fc.array(step, { minLength: 40 }), (steps) => {
      const pool = poolOf(3)
      const holders = [0, 1, 2].map(() => unlimitedHolder())
      const uploads: Upload[] = []
      for (const one of steps) {
        if ('from' in one) uploads.push(pool.enter(holders[one.from]!, 1, () => undefined))
        else if (uploads.length > 0) pool.leave(uploads.splice(one.ends % uploads.length, 1)[0]!)
        const running = uploads.filter(({ isRunning }) => isRunning)
        const served = new Set(running.map(({ holder }) => holder))
        assert(running.length >= Math.min(3, uploads.length), 'the room is used')
        assert(running.length - served.size < 3, 'the bound holds')
        for (const { holder } of uploads) assert(served.has(holder), 'no connection starves')
      }
    }),
  )
})

test("a connection's first upload waits while the free memory is promised to another", () => {
  const ledger = ledgerWith(5000)
  const pool = new UploadPool(ledger)
  const first = pool.enter(holderIn(ledger), 1000, () => undefined)
  const second = pool.enter(holderIn(ledger), 1000, () => undefined)
  expect([first.isRunning, second.isRunning]).toEqual([true, false])
  pool.leave(first)
  expect(second.isRunning).toBe(true)
  for (const upload of [first, second, second]) pool.leave(upload)
  expect(ledger).toMatchObject({ bytes: 0, workBytes: 0, promisedBytes: 0 })
})

describe('an engine with room for two uploads', () => {
  const PUT = '/test.Text/Put'
  const OTHER = '/test.Text/Other'
  const SIZES = '/test.Text/Sizes'
  const LARGE = 'x'.repeat(200_000)

  /** Large puts get their responses once `disk` is resolved. */
  async function start() {
    const disk = deferred()
    const received: string[] = []
    const sizeOf = (text: string): string => String(text.length)
    const put = async (text: string): Promise<string> => {
      if (text !== LARGE) return sizeOf(text)
      received.push(text)
      await disk.promise
      return 'stored'
    }
    const methods = [
      copyingRequest(defineUnary(PUT, TEXT_CODEC, put)),
      defineUnary(OTHER, TEXT_CODEC, sizeOf),
      defineBidi(SIZES, TEXT_CODEC, (requests, responses) => {
        requests.onMessage((text) => void responses.send(sizeOf(text)))
      }),
    ]
    const harness = await EngineHarness.start((...words) => new NativeEngine(...words), methods, {
      uploadPool: poolOf(2 * LARGE.length),
    })
    onTestFinished(() => harness.stop())
    return { harness, disk, received }
  }

  test('leaves further uploads with the client, and serves its other calls', async () => {
    const { harness, disk, received } = await start()
    const client = harness.client()
    const stream = client.bidi(SIZES).on('error', () => undefined)
    const streamed = async (): Promise<string> => {
      stream.write(Buffer.from(LARGE))
      return String((await once(stream, 'data'))[0])
    }
    expect(await streamed()).toBe('200000')
    // The third may arrive whole, because the client learns of the smaller window only then.
    const puts = Array.from({ length: 3 }, () => client.call(PUT, LARGE))
    await expect.poll(() => received.length).toBeGreaterThanOrEqual(2)
    expect(await streamed()).toBe('200000')

    puts.push(...Array.from({ length: 20 }, () => client.call(PUT, LARGE)))
    expect(await client.call(PUT, 'x'.repeat(SMALL_REQUEST_BYTES))).toBe('4096')
    expect(await client.call(OTHER, LARGE.repeat(10))).toBe('2000000')
    expect(await streamed()).toBe('200000')
    expect(await harness.client().call(PUT, `${LARGE}y`)).toBe('200001')
    expect(received.length).toBe(2)

    disk.resolve()
    expect(await Promise.all(puts)).toEqual(Array(23).fill('stored'))
  })

  test('keeps the wide windows while there is room, and passes on the room of a canceled upload', async () => {
    const { harness } = await start()
    const client = new RawClient(harness.socket()).greet()
    const announce = (id: number): void => {
      client.write(headers(id, PUT), data(id, message(LARGE).subarray(0, 100)))
    }
    const widened = (): number[] =>
      client.frames
        .filter(({ type, streamId }) => type === FRAME.WINDOW_UPDATE && streamId > 0)
        .map(({ streamId }) => streamId)
        .toSorted((a, b) => a - b)
    announce(1)
    announce(3)
    await client.roundTrip(1)
    expect(widened()).toEqual([])
    announce(5)
    await client.roundTrip(2)
    expect(widened()).toEqual([1, 3])
    client.write(frame(FRAME.RST_STREAM, 0, 1, uint32(ERROR.CANCEL)))
    await client.ofType(FRAME.WINDOW_UPDATE, 5)
  })
})
