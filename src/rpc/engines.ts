/** Which engines there are, and what one is made from, as plain values. */

import type { Engine, EngineOptions, Method } from './engine.ts'
import { NativeEngine } from './native/native-engine.ts'

export type EngineName = 'native' | 'grpc-js'

export type EngineSettings = Omit<EngineOptions, 'logger' | 'closed' | 'observer'>

/** grpc-js is loaded when it is asked for: 30 ms of a start, and 4 MiB. */
export async function newEngine(
  name: EngineName,
  methods: readonly Method[],
  options: EngineOptions,
): Promise<Engine> {
  if (name === 'native') return new NativeEngine(methods, options)
  const { GrpcJsEngine } = await import('./grpc-js-engine.ts')
  return new GrpcJsEngine(methods, options)
}
