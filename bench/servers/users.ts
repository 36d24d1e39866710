/** Enables authentication for a benchmark, with root and a user "bench" who owns its keys. */

import { callOnce } from '../load-generator/call.ts'
import { GrpcConnection } from '../load-generator/connection.ts'
import { bytesField, readField, varintField } from '../load-generator/protobuf.ts'
import { keyPrefix } from '../load-generator/workload.ts'

export const PASSWORD = 'bench'

/** Resolves with the token of the user "bench". */
export async function switchOnUsers(endpoint: {
  readonly host: string
  readonly port: number
  readonly certificate?: string
}): Promise<string> {
  const connection = await GrpcConnection.connect(
    endpoint.host,
    endpoint.port,
    endpoint.certificate,
  )
  const ask = (method: string, fields: readonly (string | Buffer)[]): Promise<Buffer> =>
    askAuth(connection, method, fields)
  const readWrite = varintField(1, 2)
  const start = bytesField(2, Buffer.from(keyPrefix))
  const end = bytesField(3, Buffer.from(keyPrefix.replace('/', '0'))) // '0' comes after '/'
  await ask('RoleAdd', ['bench'])
  await ask('RoleGrantPermission', ['bench', Buffer.concat([readWrite, start, end])])
  for (const [name, role] of [
    ['root', 'root'],
    ['bench', 'bench'],
  ] as const) {
    await ask('UserAdd', [name, PASSWORD])
    await ask('UserGrantRole', [name, role])
  }
  await ask('AuthEnable', [])
  const answer = await ask('Authenticate', ['bench', PASSWORD])
  connection.close()
  return String(readField(answer, 2)[0])
}

/** Calls an Auth method with the given values as fields 1, 2, … of the request. */
async function askAuth(
  connection: GrpcConnection,
  method: string,
  fields: readonly (string | Buffer)[],
): Promise<Buffer> {
  const request = fields.map((field, i) =>
    bytesField(i + 1, typeof field === 'string' ? Buffer.from(field) : field),
  )
  const path = `/etcdserverpb.Auth/${method}`
  return (await callOnce(connection, path, Buffer.concat(request))).message
}
