/**
 * Wires up --enable-distributed-tracing. Without that flag, nothing in this folder is loaded.
 *
 *     call ─► sampler ─► trace ─► OpenTelemetry's SDK ─► queue ─► OTLP over gRPC
 */

import { ProtobufTraceSerializer } from '@opentelemetry/otlp-transformer'
import { resourceFromAttributes } from '@opentelemetry/resources'
import { TracerProvider } from '@opentelemetry/sdk-trace'
import type { ServerUrl } from '../base/address.ts'
import { CountedWarnings } from '../base/counted-warnings.ts'
import type { Clock, Logger, Random } from '../base/ports.ts'
import { EtcdClient } from '../client/etcd-client.ts'
import { SINGLE_ATTEMPT } from '../client/retry-policy.ts'
import type { TracingSettings } from '../config/tracing-settings.ts'
import type { Method } from '../rpc/engine.ts'
import { CallSampler } from './call-sampler.ts'
import { SpanQueue, type ExportPorts } from './span-queue.ts'
import { tracedMethod } from './traced-method.ts'

const EXPORT_PATH = '/opentelemetry.proto.collector.trace.v1.TraceService/Export'
const EXPORT_TIMEOUT_MS = 30_000
const WARNING_INTERVAL_MS = 60_000

export interface TracingPorts {
  readonly clock: Clock
  readonly random: Random
  readonly logger: Logger
  readonly url: ServerUrl | undefined
}

export function withTracing(
  methods: readonly Method[],
  { address, serviceName, instanceId, ratePerMillion }: TracingSettings,
  { clock, random, logger, url }: TracingPorts,
): Method[] {
  const warnings = new CountedWarnings(logger, clock, WARNING_INTERVAL_MS)
  const onDropped = (reason: string): void =>
    warnings.warn('traces', 'traces were dropped', { collector: address, reason })
  const queue = new SpanQueue({ send: senderTo(address), onDropped })
  const resource = resourceFromAttributes({
    'service.name': serviceName,
    ...(instanceId !== '' && { 'service.instance.id': instanceId }),
  })
  const tracer = new TracerProvider({ resource, spanProcessors: [queue] }).getTracer('quorate')
  const sampler = new CallSampler(ratePerMillion, { clock, random, queue, onDropped })
  const serverAttributes = { 'server.address': url?.path ?? url?.host, 'server.port': url?.port }
  const ports = { tracer, clock, originMs, serverAttributes }
  return methods.map((method) => tracedMethod(method, sampler, ports))
}

/** Uses our own gRPC client, because the SDK's exporter would load grpc-js. */
function senderTo(address: string): ExportPorts['send'] {
  const client = new EtcdClient({
    endpoints: [address],
    tls: undefined,
    user: undefined,
    dialTimeoutMs: EXPORT_TIMEOUT_MS,
    callTimeoutMs: EXPORT_TIMEOUT_MS,
    flagNames: 'library',
  })
  return (spans) => {
    const request = ProtobufTraceSerializer.serializeRequest(spans) ?? new Uint8Array()
    return client.call(EXPORT_PATH, request, SINGLE_ATTEMPT)
  }
}

/** `Date.now` is too coarse for a span, so it counts only if the system's clock has been set. */
function originMs(): number {
  const coarseMs = Date.now() - performance.now()
  return Math.abs(coarseMs - performance.timeOrigin) < 2 ? performance.timeOrigin : coarseMs
}
