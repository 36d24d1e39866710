import { once } from 'node:events'
import { expect, onTestFinished, test } from 'vitest'
import { defineServerStream } from '../../src/rpc/engine.ts'
import { GrpcJsEngine } from '../../src/rpc/grpc-js-engine.ts'
import { engineConformance } from './engine-conformance.ts'
import { EngineHarness, TEXT_CODEC } from './engine-harness.ts'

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
