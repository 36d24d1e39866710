/**
 * The examples of RFC 7541, appendix C: sequences of blocks, and the decoder's state after each.
 */

export interface HpackExample {
  readonly name: string
  readonly allowedBytes: number
  /** In hexadecimal. */
  readonly blocks: readonly string[]
  /** Each block's fields, as "name: value". */
  readonly fields: readonly (readonly string[])[]
  /** The size of the dynamic table after each block. */
  readonly tableBytes: readonly number[]
  /** The final entries of the dynamic table, newest first. */
  readonly table: readonly string[]
}

const AUTHORITY = ':authority: www.example.com'
const REQUESTS = {
  allowedBytes: 4096,
  fields: [
    [':method: GET', ':scheme: http', ':path: /', AUTHORITY],
    [':method: GET', ':scheme: http', ':path: /', AUTHORITY, 'cache-control: no-cache'],
    [':method: GET', ':scheme: https', ':path: /index.html', AUTHORITY, 'custom-key: custom-value'],
  ],
  tableBytes: [57, 110, 164],
  table: ['custom-key: custom-value', 'cache-control: no-cache', AUTHORITY],
}

const PRIVATE = 'cache-control: private'
const DATE = 'date: Mon, 21 Oct 2013 20:13:21 GMT'
const LATER = 'date: Mon, 21 Oct 2013 20:13:22 GMT'
const LOCATION = 'location: https://www.example.com'
const GZIP = 'content-encoding: gzip'
const COOKIE = 'set-cookie: foo=ASDJKHQKBZXOQWEOPIUAXQWEOIU; max-age=3600; version=1'
/** These entries overflow the table. */
const RESPONSES = {
  allowedBytes: 256,
  fields: [
    [':status: 302', PRIVATE, DATE, LOCATION],
    [':status: 307', PRIVATE, DATE, LOCATION],
    [':status: 200', PRIVATE, LATER, LOCATION, GZIP, COOKIE],
  ],
  tableBytes: [222, 222, 215],
  table: [COOKIE, GZIP, LATER],
}

export const HPACK_EXAMPLES: readonly HpackExample[] = [
  {
    name: 'C.2.1: a literal with indexing',
    allowedBytes: 4096,
    blocks: ['400a 6375 7374 6f6d 2d6b 6579 0d63 7573 746f 6d2d 6865 6164 6572'],
    fields: [['custom-key: custom-header']],
    tableBytes: [55],
    table: ['custom-key: custom-header'],
  },
  {
    name: 'C.2.2 to C.2.4: without indexing, never indexed, indexed',
    allowedBytes: 4096,
    blocks: [
      '040c 2f73 616d 706c 652f 7061 7468',
      '1008 7061 7373 776f 7264 0673 6563 7265 74',
      '82',
    ],
    fields: [[':path: /sample/path'], ['password: secret'], [':method: GET']],
    tableBytes: [0, 0, 0],
    table: [],
  },
  {
    ...REQUESTS,
    name: 'C.3: requests without Huffman coding',
    blocks: [
      '8286 8441 0f77 7777 2e65 7861 6d70 6c65 2e63 6f6d',
      '8286 84be 5808 6e6f 2d63 6163 6865',
      '8287 85bf 400a 6375 7374 6f6d 2d6b 6579 0c63 7573 746f 6d2d 7661 6c75 65',
    ],
  },
  {
    ...REQUESTS,
    name: 'C.4: requests with Huffman coding',
    blocks: [
      '8286 8441 8cf1 e3c2 e5f2 3a6b a0ab 90f4 ff',
      '8286 84be 5886 a8eb 1064 9cbf',
      '8287 85bf 4088 25a8 49e9 5ba9 7d7f 8925 a849 e95b b8e8 b4bf',
    ],
  },
  {
    ...RESPONSES,
    name: 'C.5: responses without Huffman coding, with evictions',
    blocks: [
      `4803 3330 3258 0770 7269 7661 7465 611d 4d6f 6e2c 2032 3120 4f63 7420 3230 3133
         2032 303a 3133 3a32 3120 474d 546e 1768 7474 7073 3a2f 2f77 7777 2e65 7861 6d70
         6c65 2e63 6f6d`,
      '4803 3330 37c1 c0bf',
      `88c1 611d 4d6f 6e2c 2032 3120 4f63 7420 3230 3133 2032 303a 3133 3a32 3220 474d
         54c0 5a04 677a 6970 7738 666f 6f3d 4153 444a 4b48 514b 425a 584f 5157 454f 5049
         5541 5851 5745 4f49 553b 206d 6178 2d61 6765 3d33 3630 303b 2076 6572 7369 6f6e
         3d31`,
    ],
  },
  {
    ...RESPONSES,
    name: 'C.6: responses with Huffman coding, with evictions',
    blocks: [
      `4882 6402 5885 aec3 771a 4b61 96d0 7abe 9410 54d4 44a8 2005 9504 0b81 66e0 82a6
         2d1b ff6e 919d 29ad 1718 63c7 8f0b 97c8 e9ae 82ae 43d3`,
      '4883 640e ffc1 c0bf',
      `88c1 6196 d07a be94 1054 d444 a820 0595 040b 8166 e084 a62d 1bff c05a 839b d9ab
         77ad 94e7 821d d7f2 e6c7 b335 dfdf cd5b 3960 d5af 2708 7f36 72c1 ab27 0fb5 291f
         9587 3160 65c0 03ed 4ee5 b106 3d50 07`,
    ],
  },
]
