import { randomBytes } from 'node:crypto'
import { readFileSync } from 'node:fs'
import { afterAll, expect, onTestFinished, test } from 'vitest'
import { CertificateFolder } from '../../../support/certificates.ts'
import { GrpcClient } from '../../../support/clients/grpc-client.ts'
import { watchOver } from '../../../support/clients/watch-transports.ts'
import { freePort } from '../../../support/processes/free-port.ts'
import { TestBed } from '../../../support/processes/test-bed.ts'

const INSTANCES = 200
const key = btoa('settings')
const value = randomBytes(1_400_000)
const bed = new TestBed()
const files = new CertificateFolder()
afterAll(async () => {
  await bed.cleanUp()
  files.remove()
})

function peakBytes(pid: number): number {
  return 1024 * Number(/VmHWM:\s+(\d+)/.exec(readFileSync(`/proc/${pid}/status`, 'utf8'))![1])
}

test.runIf(process.platform === 'linux').each(['gRPC', 'JSON', 'a WebSocket'] as const)(
  'a fleet gets a large value over %s with TLS, without a copy for each instance',
  async (transport) => {
    const endpoint = `127.0.0.1:${await freePort()}`
    const { child } = await bed.startQuorate({
      args: [
        `--listen-client-urls=https://${endpoint}`,
        `--advertise-client-urls=https://${endpoint}`,
        `--cert-file=${files.certFile}`,
        `--key-file=${files.keyFile}`,
        '--memory-budget=256MiB',
      ],
    })
    const writer = new GrpcClient(endpoint, files)
    onTestFinished(() => writer.close())
    const fleet = []
    while (fleet.length < INSTANCES)
      fleet.push(await watchOver(transport, endpoint, [{ key }], files))
    const bytesBefore = peakBytes(child.pid)
    await writer.ok('KV.Put', { key, value })
    for (const next of fleet) {
      const { events } = await next()
      expect(Buffer.from(events[0].kv.value, 'base64').equals(value)).toBe(true)
    }
    expect(peakBytes(child.pid) - bytesBefore).toBeLessThan((INSTANCES * value.length) / 2)
  },
)
