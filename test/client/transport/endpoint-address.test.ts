/** How endpoints are turned into URLs. */

import { expect, test } from 'vitest'
import { placeOf } from '../../../src/client/transport/endpoint-address.ts'

test.each([
  ['db.example', 'http://db.example:2379'],
  ['[::1]', 'http://[::1]:2379'],
  ['db.example/', 'http://db.example:2379/'],
  ['[::1]:80', 'http://[::1]:80'],
  ['127.0.0.1:12379', 'http://127.0.0.1:12379'],
  ['https://db.example', 'https://db.example'],
])('the endpoint %s has the URL %s', (endpoint, url) => {
  expect(placeOf(endpoint, false)).toEqual({ url })
})
