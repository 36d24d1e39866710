import { once } from 'node:events'
import { gzipSync } from 'node:zlib'
import { expect, onTestFinished, test } from 'vitest'
import { defineServerStream } from '../../src/rpc/engine.ts'
import { GrpcJsEngine } from '../../src/rpc/grpc-js-engine.ts'
import { engineConformance } from './engine-conformance.ts'
import { EngineHarness, TEXT_CODEC } from './engine-harness.ts'
import { data, frame, headers as headersFrame, RawClient, uint32 } from './native/raw-client.ts'
import { FLAG, FRAME } from '../../src/rpc/native/protocol.ts'

engineConformance('grpc-js', (methods, options) => new GrpcJsEngine(methods, options))
engineConformance('grpc-js', (methods, options) => new GrpcJsEngine(methods, options), 'TLS')

test('messages that a stream sends together share their frames', async () => {
  const method = defineServerStream('/test.Test/Many', TEXT_CODEC, (_, stream) => {
    for (let i = 0; i < 100; i++) stream.send('x')
    stream.end()
  })
  const harness = await EngineHarness.start(
    (all, options) => new GrpcJsEngine(all, options),
    [method],
  )
  onTestFinished(() => harness.stop())
  const headers = { ':method': 'POST', ':path': method.path, 'content-type': 'application/grpc' }
  const call = harness.session().request(headers)
  const frames: Buffer[] = []
  call.on('data', (frame: Buffer) => frames.push(frame)).end(Buffer.alloc(5))
  await once(call, 'end')
  expect(Buffer.concat(frames)).toHaveLength(600)
  expect(frames.length).toBeLessThan(10)
})

const ENDLESS = '/test.Test/Endless'

/** grpc-js decompresses on another thread, so this call can end before its handler runs. */
function slowCall(text: string, more = {}): Buffer {
  const zipped = gzipSync(text.padEnd(2_000_000))
  const body = Buffer.concat([Buffer.of(1), uint32(zipped.length), zipped])
  const head = headersFrame(1, ENDLESS, { 'grpc-encoding': 'gzip', ...more })
  return Buffer.concat([head, data(1, body, FLAG.END_STREAM)])
}

const PAGE = headersFrame(1, '/page', { 'content-type': 'text/plain' })

test.each([
  ['its deadline', [slowCall('ended', { 'grpc-timeout': '1m' })]],
  ['a GOAWAY with an error', [PAGE, frame(FRAME.GOAWAY, 0, 0, '0000000000000002')]],
  ['a connection error', [PAGE, frame(FRAME.WINDOW_UPDATE, 0, 0, uint32(0))]],
])('a request that %s ends before its handler starts leaves nothing behind', async (_, frames) => {
  const running = new Set<string>()
  const method = defineServerStream(ENDLESS, TEXT_CODEC, (text, stream, context) => {
    running.add(text.trim())
    context.onCancel(() => running.delete(text.trim()))
    stream.send('started')
  })
  const harness = await EngineHarness.start(
    (all, options) => new GrpcJsEngine(all, options),
    [method],
  )
  onTestFinished(() => harness.stop())
  const client = () => new RawClient(harness.socket()).greet()
  const first = client().write(...frames)
  await expect.poll(() => first.isClosed || first.blocks.length > 0).toBe(true)
  await client().write(slowCall('open')).ofType(FRAME.DATA)
  await expect.poll(() => [...running]).toEqual(['open'])
  expect(harness.log.filter(({ level }) => level === 'error')).toEqual([])
})
