/**
 * Sends valid but oddly mixed conversations to each listener of a real member. See
 * docs/development/fuzzing.md.
 */

import fc from 'fast-check'
import { afterAll, beforeAll, describe, expect, test } from 'vitest'
import { CertificateFolder } from '../../support/certificates.ts'
import { PATIENCE_MS } from '../../support/patience.ts'
import { TestBed } from '../../support/processes/test-bed.ts'
import { TEST_FACTOR } from '../../support/test-factor.ts'
import { until } from '../../support/until.ts'
import { conversationsOf, converse } from './conversation.ts'
import { DNS_OVER_TCP, DNS_OVER_UDP } from './dns.ts'
import { FuzzedMember } from './fuzzed-member.ts'
import { HTTP1 } from './http1.ts'
import { HTTP2 } from './http2.ts'
import { PEER } from './peer.ts'
import { WEBSOCKET } from './websocket.ts'

/** Only HTTP/2 depends on the engine. */
const GENERATORS = {
  native: [HTTP1, HTTP2, WEBSOCKET, DNS_OVER_UDP, DNS_OVER_TCP, PEER],
  'grpc-js': [HTTP2],
}
const BATCHES = 5 * TEST_FACTOR
/** The conversations of a batch run at the same time. */
const BATCH = { minLength: 8, maxLength: 8 }

const bed = new TestBed()
const certificates = new CertificateFolder()
afterAll(async () => {
  await bed.cleanUp()
  certificates.remove()
})

describe.each(Object.entries(GENERATORS))('a member with the %s engine', (engine, generators) => {
  let member: FuzzedMember
  beforeAll(async () => {
    member = await FuzzedMember.start(bed, certificates, engine)
  })
  afterAll(() => member.disconnect())

  test.for(generators)(
    'survives conversations in $name without an exception or a leak',
    { timeout: 3 * PATIENCE_MS + 1000 * BATCHES },
    async (generator) => {
      const batches = fc.array(conversationsOf(generator, await member.ids()), BATCH)
      const chargedBytes = await member.metric('quorate_client_memory_bytes')
      let answeredCount = 0
      const property = fc.asyncProperty(batches, async (batch) => {
        const received = await Promise.all(
          batch.map((one) => converse(member, one, generator.alpn)),
        )
        answeredCount += received.filter((bytes) => bytes > 0).length
        expect(await member.metric('quorate_connection_exceptions_total')).toBe(0)
      })
      // After a failure, the member has exited or its counter has moved, so shrinking would
      // mislead.
      const {
        failed,
        seed,
        numRuns,
        errorInstance: cause,
      } = await fc.check(property, { numRuns: BATCHES, endOnFailure: true })
      if (failed)
        throw new Error(`batch ${numRuns} of seed ${seed} failed\n${member.child.tail()}`, {
          cause,
        })
      expect(answeredCount).toBeGreaterThan(BATCHES)
      await until('the charges of the closed connections are released', async () => {
        expect(await member.metric('quorate_client_memory_bytes')).toBeLessThanOrEqual(chargedBytes)
        return true
      })
    },
  )
})
