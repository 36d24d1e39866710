/** Finds the generated codec of any type in the .proto files. */

import type protobuf from 'protobufjs'
import * as authpb from '../../src/codec/authpb.ts'
import * as clientspb from '../../src/codec/clientspb.ts'
import * as etcdpb from '../../src/codec/etcdpb.ts'
import * as etcdserverpb from '../../src/codec/etcdserverpb.ts'
import * as health from '../../src/codec/health.ts'
import * as historypb from '../../src/codec/historypb.ts'
import * as mvccpb from '../../src/codec/mvccpb.ts'
import * as quoratepb from '../../src/codec/quoratepb.ts'
import * as settingspb from '../../src/codec/settingspb.ts'
import * as usagepb from '../../src/codec/usagepb.ts'
import * as standbypb from '../../src/codec/standbypb.ts'
import * as v3electionpb from '../../src/codec/v3electionpb.ts'
import * as v3lockpb from '../../src/codec/v3lockpb.ts'
import type { Fields } from './arbitrary-messages.ts'

export interface MessageCodec {
  readonly type: protobuf.Type
  readonly decode: (bytes: Uint8Array) => Fields
  readonly encode: (message: Fields) => Uint8Array
}

const MODULES: Record<string, object> = {
  mvccpb,
  authpb,
  clientspb,
  etcdpb,
  etcdserverpb,
  historypb,
  settingspb,
  usagepb,
  v3lockpb,
  v3electionpb,
  'grpc.health.v1': health,
  quoratepb,
  standbypb,
}

export function codecOf(type: protobuf.Type): MessageCodec {
  const module = MODULES[type.parent!.fullName.slice(1)] as Record<string, unknown>
  const decode = module[`decode${type.name}`] as MessageCodec['decode']
  const encode = module[`encode${type.name}`] as MessageCodec['encode']
  return { type, decode, encode }
}
