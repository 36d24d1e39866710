/** The calls in which `quorate` must agree with etcdctl. Each script gets a new server. */

import type { Call, Setup, Step } from './script-runner.ts'

const FORMATS = ['simple', 'json', 'fields', 'protobuf']

/** Repeats a call for each format. `%` in it becomes the name of the format. */
function inFormats(call: string | Call, formats = FORMATS): Call[] {
  const { run, ...rest } = typeof call === 'string' ? { run: call } : call
  return formats.map((format) => ({ ...rest, run: `${run.replaceAll('%', format)} -w ${format}` }))
}

function lease(id: number | string): Setup {
  return { post: 'lease/grant', body: { ID: id, TTL: 9000 } }
}

function txn(compares: string, success: string, failure = ''): Call {
  const sections = [compares, success, failure].map((lines) =>
    lines === '' ? '\n' : `${lines}\n\n`,
  )
  return { run: 'txn', stdin: sections.join('') }
}

const TEXT = ['simple', 'json', 'fields']
const TABULAR = ['simple', 'json', 'fields', 'table']
const BINARY = Buffer.from(Array.from({ length: 256 }, (_, byte) => byte))
const DURATION = /[\d.]+(\xc2\xb5|m)?s\b/
/** The width of a table follows its masked cells. */
const PADDING = / +|(\xe2\x94\x80)+/
const NOBODY = '--endpoints $E,127.0.0.1:1'

function either(...patterns: RegExp[]): RegExp {
  return new RegExp(patterns.map(({ source }) => source).join('|'))
}

const KEYS: Step[] = [
  lease(0xabc),
  ...['k1 c', 'k2 a', 'k3 b', "k4 ''", 'k1 d', 'l 1234', '日本語 🎉é', "'a b' '<&>\"\\'"].map(
    (pair) => `put ${pair}`,
  ),
  { run: 'put bin', stdin: BINARY },
  { run: 'put text', stdin: 'two\r\nlines\n' },
  { run: 'put odd', stdin: '\ufeff\u00a0\u00ad\u200b\u2028\ufffd\u{e0001}e\u0301' },
  "put $'\\xff\\xfe' $'\\xc3\\x28\\xe2\\x82\\xed\\xa0\\x80é'",
  "get $'\\xff' --prefix -w fields",
  ...inFormats('put p% 1'),
  ...inFormats('put k2 % --prev-kv'),
  ...inFormats('put k2 % --prev-kv --hex'),
  ...['put', "put '' v", 'put k 1', 'put -- -k -v', 'put k -- --v', 'put k -v'],
  ...[
    'put leased 1 --lease abc',
    'put leased 1 --lease=0ABC --prev-kv -w json',
    'put leased 2 --ignore-lease',
  ],
  ...['put leased --ignore-value --lease abc', 'put none --ignore-value'],
  ...[
    'put k 1 --lease 123',
    'put k 1 --lease xyz',
    'put k 1 --lease 0',
    'put k 1 --lease abc --ignore-lease',
  ],
  ...[
    'k1',
    'none',
    'bin',
    'leased',
    "'' --prefix",
    "'' --from-key --keys-only",
    'k --prefix --limit 2',
  ].flatMap((rest) => [...inFormats(`get ${rest}`), ...inFormats(`get ${rest} --hex`, TEXT)]),
  ...['KEY', 'create', 'Modify', 'VALUE', 'version'].flatMap((field) =>
    ['', '--order=ASCEND', '--order descend'].map(
      (order) => `get k1 k4 --sort-by ${field} ${order}`,
    ),
  ),
  ...[
    ...[
      'k1 k3',
      'k3 k1',
      "k1 ''",
      'k3 --from-key --limit=3',
      'k1 --rev 2',
      'k1 --rev=-1',
      'k1 --rev 999',
    ],
    ...['k --prefix --print-value-only', 'k --prefix --print-value-only --hex'],
    ...['k --prefix --count-only -w fields', 'k --prefix --from-key', 'k l --prefix'],
    ...[
      'k1 --consistency s',
      'k1 --consistency=x',
      'k1 --order up',
      'k1 --sort-by size',
      'k1 -w table',
      'k1 -w yaml',
      "''",
      '',
    ],
    ...['create', 'mod'].flatMap((name) =>
      [
        `--min-${name}-rev 4`,
        `--max-${name}-rev 4`,
        `--min-${name}-rev 5 --max-${name}-rev 4`,
        `--min-${name}-rev=-1`,
      ].map((flags) => `k --prefix ${flags}`),
    ),
    ...[
      'k --prefix=true --keys-only=0 --limit=0b1_0',
      'k1 --prefix --prefix=F --help=false -w=json',
      'k --prefix=yes',
      'k --limit many',
    ],
    ...[
      'k --prefix=T --order= --rev=0x3 --limit=9223372036854775807',
      'k --prefix --limit -1',
      'k1 --nope',
      'k1 --limit',
      '日 --prefix',
    ],
    ...[
      'k1 --debug',
      'k1 --keepalive-time 30s --keepalive-timeout=1m',
      'k1 --dial-timeout 0',
      'k1 --dial-timeout soon',
      'k1 --insecure-discovery=false',
    ],
    ...[
      'bin --max-recv-bytes 100',
      'bin --max-recv-bytes 1000',
      'k1 --max-request-bytes 2',
      'k1 --max-request-bytes 100',
      "k1 --cacert ''",
    ],
    ...[
      'k1 --insecure-transport',
      'k1 --user nobody:secret',
      "k1 --user ''",
      'k1 --endpoints 127.0.0.1:1,$E',
      'k1 --endpoints=127.0.0.1:1 --endpoints=$E',
    ],
    ...[
      'k1 --endpoints 127.0.0.1:1 --command-timeout 200ms --dial-timeout 200ms',
      'k1 --cert /dev/null',
    ],
  ].map((rest) => `get ${rest}`),
  ...inFormats('get k --prefix --stream --limit 3'),
  ...[
    'get none --stream -w json',
    '--limit 1 -wjson --prefix=t get k',
    '--hex --endpoints $E get k1',
    'ge k1',
    'd k1',
    'nope',
  ],
  { run: 'get k1', env: { ETCDCTL_WRITE_OUT: 'json' } },
  { run: 'get k1', env: { ETCDCTL_HEX: 'true', ETCDCTL_DIAL_TIMEOUT: '3s', ETCDCTL_API: '3' } },
  { run: 'get k1', env: { ETCDCTL_HEX: '0', ETCDCTL_WRITE_OUT: '' } },
  { run: 'get k', env: { ETCDCTL_PREFIX: 'true' } },
  { run: 'lease list -w json', env: { ETCDCTL_WRITE_OUT: 'json' } },
  { run: 'lease list --user a:b', env: { ETCDCTL_USER: '' } },
  ...inFormats('del p% --prev-kv'),
  ...inFormats('del none'),
  ...[
    'del',
    'del a b c',
    'del k --prefix --from-key',
    'del k l --from-key',
    "del ''",
    'del k1 k3 --range --prev-kv --hex',
  ],
  ...['del k --prefix --prev-kv', 'del t --from-key -w json', "del '' --prefix"],
  ...[
    'compaction 3',
    'compaction 3',
    'compaction 010 --physical',
    'compact 11 -w json',
    'compaction 999',
    'compaction 0x10',
    'compaction',
    'get k1 --rev 2',
  ],
]

const ALL_REQUESTS = 'put t 1 --prev-kv\nget k --prefix\ndel gone --prev-kv\nget none'

const TRANSACTIONS: Step[] = [
  lease(0xabc),
  ...['put k1 one', 'put k1 two', "put 'k 2' 'a\"b'"],
  ...FORMATS.flatMap((format): Step[] => [
    'put gone 1',
    { ...txn('', ALL_REQUESTS), run: `txn -w ${format}` },
  ]),
  ...inFormats(txn('mod("k1") = "0"', 'put x 1')),
  ...inFormats({ ...txn('', 'get k1'), run: 'txn --hex' }, TEXT),
  ...['ver', 'version', 'c', 'create', 'm', 'mod'].flatMap((field) =>
    ['=', '!=', '<', '>'].map((operator) =>
      txn(`${field}("k1") ${operator} "2"`, 'get k1', 'get "k 2"'),
    ),
  ),
  ...[
    ...[
      'val("k1") = "two"',
      'value("k1") > "a"\nvalue("k1") < "b"',
      'value("k 2") = "a\\"b"',
      'value(`k 2`) = `a"b`',
    ],
    ...[
      'value("\\x6b\\061") = "\\u0074wo"',
      '  mod("k1")   >   "0"  ',
      'mod("k1") > "0" and more',
      'mod("none") > "-1"',
    ],
    ...[
      'mod("k1")>"0"',
      'mod(k1) > 0',
      'mod("k1") > "x"',
      'size("k1") > "0"',
      'mod("k1") >= "0"',
      'mod',
      'value("\\q") = ""',
    ],
  ].map((compares) => txn(compares, 'get k1')),
  ...[
    ...[
      'put "a b" "c\\td\\xff\\n"\nget "a b"',
      "put 'q\\n' 'r s'\nget q --prefix",
      'put é"x 日本\nget é --prefix',
      'put e ""\nget e',
    ],
    ...[
      'put l 1 --lease=abc',
      'put l --ignore-value --prev-kv',
      'put -- -a -b',
      'get k --prefix --keys-only --limit 1 --order DESCEND',
    ],
    ...[
      'get k1 --rev 2',
      'get k --prefix --count-only',
      'get k1 --print-value-only',
      'del a c --range',
      'g k1',
      'put d 1\nput d 2',
    ],
    ...['put', 'put alone', 'delete k1', 'watch k1', 'get k1 --nope', 'get k1 -w json'],
  ].map((requests) => txn('', requests)),
  { ...txn('mod("k1") > "0"', 'put i 1', 'put i 2'), run: 'txn -i' },
  { ...txn('', 'get k1'), run: 'txn --interactive=false' },
  { ...txn('', ''), run: 'txn surplus' },
  ...[
    '',
    '\n\n',
    '\n\n\n',
    '\nput cut 1\n\n',
    '\r\nput crlf 1\r\n\r\n\r\n',
    '\n\n\nput late 1\n',
  ].map((stdin) => ({ run: 'txn', stdin })),
  "get '' --prefix -w fields",
]

const PRINT_EVENT = `sh -c 'echo $ETCD_WATCH_REVISION $ETCD_WATCH_EVENT_TYPE $ETCD_WATCH_KEY $ETCD_WATCH_VALUE'`
const LEASE_ID = /[0-9a-f]{13,19}/

const STREAMS: Step[] = [
  ...['put w1 a', 'put w1 b', 'put w2 é', 'del w1', 'put w3 last'],
  ...inFormats({ run: 'watch w --prefix --rev 1 --prev-kv', until: /(last|bGFzdA==)([^]*\n)?$/ }, [
    'json',
    'protobuf',
  ]),
  { run: 'watch w --prefix --rev 1 --prev-kv -w fields', until: /last"\n.*\n/ },
  { run: 'watch w1 w3 --rev 3 --hex', until: /DELETE\n.*\n\n/ },
  { run: "watch '' --prefix --rev 5", until: /last\n/ },
  { run: `watch --rev 4 w --prefix -- ${PRINT_EVENT}`, until: /"last"\n/ },
  {
    run: 'watch --rev 1',
    env: { ETCDCTL_WATCH_KEY: 'w2', ETCDCTL_WATCH_RANGE_END: 'x' },
    until: /last\n/,
  },
  { run: 'watch -i', stdin: 'nonsense\n\nwatch\nwatch "w" --prefix --rev 5\n', until: /last\n/ },
  { run: 'watch -i -w json', stdin: 'watch none\nprogress\n', until: /\}\n/ },
  { run: 'watch -i', stdin: `watch w3 --rev 1 -- ${PRINT_EVENT}\n`, until: /"last"\n/ },
  ...['watch', 'watch w --', 'watch w x --prefix', 'watch -i', 'watch w3 --rev 1 -- false'],
  { run: 'watch w', env: { ETCDCTL_WATCH_KEY: 'w' } },
  { run: 'watch w', env: { ETCDCTL_WATCH_RANGE_END: 'x' } },
  'compaction 4',
  ...inFormats('watch w1 --rev 2'),
  ...inFormats('watch z a'),
  { run: 'lock mutex --ttl 30', until: /\n\n/, mask: LEASE_ID },
  { run: 'lock mutex -w json', until: /\n/, mask: either(/"key":"[^"]+"/, /"lease":\d+/) },
  { run: "lock mutex -- sh -c 'echo $ETCD_LOCK_REV; printenv ETCD_LOCK_KEY'", mask: LEASE_ID },
  ...[
    'lock mutex echo held',
    'lock mutex false',
    'lock mutex /no/such/program',
    'lock',
    'lock mutex --ttl soon',
  ],
  { run: 'elect chair me', until: /me\n/, mask: LEASE_ID },
  ...['put chair/1 first', 'put chair/2 second', 'elect chair', 'elect chair me -l', 'elect'],
  { run: 'elect chair -l', until: /first\n/ },
  { run: 'elect --listen chair -w json', until: /\n/ },
  "get '' --prefix --keys-only",
  ...[
    'make-mirror',
    'make-mirror $E --dest-prefix a --no-dest-prefix',
    'make-mirror $E --rev 2',
    'make-mirror a b',
  ],
  ...['check perf --prefix chair/', 'check datascale --prefix chair/', 'check perf --load huge'],
]

const REMAINING = /(?<=remaining\(|"ttl":|"TTL" : )\d{4}/

const LEASES: Step[] = [
  ...inFormats('lease list'),
  lease(0xabc),
  'put a 1 --lease abc',
  ...inFormats('lease list'),
  ...inFormats('lease list --hex', TEXT),
  ...['abc', 'abc --keys', 'ABC --keys --hex', '123', '123 --keys'].flatMap((rest) =>
    inFormats({ run: `lease timetolive ${rest}`, mask: REMAINING }),
  ),
  ...inFormats('lease keep-alive abc --once'),
  ...inFormats('lease keep-alive 123', ['simple', 'json']),
  { run: 'lease keep-alive abc', until: /\n/ },
  ...[
    'lease keep-alive 123 --once',
    'lease keep-alive',
    'lease timetolive 0xabc',
    'lease timetolive',
    'lease list surplus',
    'lease list -w table',
  ],
  ...TEXT.flatMap((format): Step[] => [lease(7), `lease revoke 7 -w ${format}`]),
  ...[
    lease(-5),
    'lease revoke -- -5',
    lease('9223372036854775807'),
    'lease revoke 7fffffffffffffff',
  ],
  ...[
    'lease revoke 123',
    'lease revoke xyz',
    'lease revoke 123 -w protobuf',
    'lease rev abc',
    'get a',
  ],
  ...inFormats({ run: 'lease grant 60', mask: /(?<=lease |"ID":|"ID" : )\w+/ }),
  { run: 'lease grant 060 --hex -w fields', mask: /(?<="ID" : )[0-9a-f]{16}$/ },
  ...['lease grant', 'lease grant 1m', 'lease grant 1 2', 'lease grant 99999999999'],
]

const ROOT = '--user root:secret'

const ACCESS: Step[] = [
  ...inFormats('auth status'),
  ...inFormats('user list'),
  ...inFormats('role list'),
  'auth enable',
  ...[
    'user add u%:pw',
    'role add r%',
    'user grant-role u% r%',
    'role grant-permission r% read k',
  ].flatMap((call) => inFormats(call)),
  ...inFormats({ run: 'user passwd u% --interactive=false', stdin: 'new\n' }),
  ...[
    'write a b',
    'READWRITE dir/ --prefix',
    'read m --from-key',
    "read '' --prefix",
    "write ''",
    "read '' z",
    'read 日本 --prefix',
    'read p q --prefix',
    'all k',
    'read',
    'read k --prefix --from-key',
    'read z a',
  ].map((rest) => `role grant-permission rjson ${rest}`),
  ...[
    'role get rjson',
    'role list',
    'user list',
    'user get ujson',
    'user get ujson --detail',
  ].flatMap((call) => inFormats(call)),
  ...['a b', 'dir/ --prefix', 'm --from-key', "'' --prefix", "''", 'none', ''].map(
    (rest) => `role revoke-permission rjson ${rest}`,
  ),
  ...[
    'role revoke-permission r% k',
    'user revoke-role u% r%',
    'role delete r%',
    'user delete u%',
  ].flatMap((call) => inFormats(call)),
  ...[
    'role get none',
    'role delete none',
    "role add ''",
    'role add',
    'role list x',
    'user get none',
    'user del none',
    'user list x',
    'user add :pw',
    'user add',
  ],
  { run: 'user add root', stdin: 'secret\nsecret\n' },
  { run: 'user add typo', stdin: 'secret\nsecert\n' },
  { run: 'user add empty', stdin: '\n' },
  { run: 'user add piped --interactive=false', stdin: ' two \n' },
  ...[
    'user add a:b --new-user-password c:d',
    'user add cert --no-password',
    "user add '<é>:p:w'",
    'user add root:again',
    'user get cert',
    'user list -w json',
  ],
  { run: 'user passwd a:b', stdin: 'x y\r\nx y\r\n' },
  ...[
    'user grant-role cert none',
    'user revoke-role cert none',
    'user grant-role cert',
    'auth enable x',
    'auth enable',
    'get k',
    'user list',
  ],
  ...[
    `auth status ${ROOT}`,
    `role get root ${ROOT}`,
    `user get root --detail ${ROOT}`,
    `put k v ${ROOT}`,
    'get k --user root --password secret',
  ],
  ...[
    'get k --user root:wrong',
    'get k --user piped:two',
    'user get piped --user piped:two',
    "user get a:b --user a:b --password 'x y'",
    "user get '<é>' --user '<é>:p:w'",
  ],
  ...[
    'get k --auth-jwt-token wrong',
    'get k --user root:',
    ...inFormats('watch k --user piped:two', ['simple', 'json']),
  ],
  { run: 'get k --user root', stdin: 'secret\n' },
  { run: 'put k --user root:secret --prev-kv', stdin: 'piped' },
  { run: 'get k', env: { ETCDCTL_USER: 'root', ETCDCTL_PASSWORD: 'secret' } },
  { run: `endpoint health ${ROOT}`, mask: DURATION },
  ...['auth disable', `auth disable ${ROOT}`, 'auth status'],
]

/** Sizes and Raft indexes depend on timing, and versions on the server's release. */
const STATUS_NUMBERS = either(
  /3\.\d+\.\d+/,
  /[\d.]+ [kMG]?B|\d+%/,
  /(?<=(Size|InUse|Index)" ?: ?)\d+/,
  /(?<=false\D+\d+\D+)\d+\D+\d+(?=,| )/,
)
/** One space or two, depending on the build of etcdctl. */
const ALARM_GAP = / +(?=alarm:)/
/** It follows from the member's peer URL. */
const MEMBER_ID = 'b71f75320dc06a6c'

const CLUSTER: Step[] = [
  'put a 1',
  'put a 2',
  ...inFormats('member list', [...TABULAR]),
  ...inFormats('member list --hex', TABULAR),
  ...[
    'member list --consistency s',
    'member list --consistency x',
    'mem l',
    '-w json member list',
    'member -w json list',
  ],
  ...['', '--cluster', '--hex'].flatMap((flag) => [
    ...inFormats({ run: `endpoint status ${flag}`, mask: STATUS_NUMBERS }, TEXT),
    ...inFormats(`endpoint hashkv ${flag}`, TABULAR),
    ...inFormats({ run: `endpoint health ${flag}`, mask: DURATION }, TEXT),
  ]),
  { run: 'endpoint status -w table', mask: either(STATUS_NUMBERS, PADDING) },
  { run: 'endpoint --cluster health -w table', mask: either(DURATION, PADDING) },
  ...['endpoint hashkv --rev 2', 'endpoint status -w protobuf', `endpoint hashkv ${NOBODY}`],
  ...inFormats('endpoint hashkv --rev 99', TABULAR),
  { run: `endpoint health ${NOBODY}`, mask: DURATION },
  ...['defrag', 'defrag --cluster -w json', `defrag ${NOBODY}`].map((run) => ({
    run,
    mask: DURATION,
  })),
  ...inFormats('alarm list'),
  ...inFormats('alarm disarm'),
  ...FORMATS.flatMap((format): Step[] => [
    { post: 'maintenance/alarm', body: { action: 'ACTIVATE', memberID: 77, alarm: 'NOSPACE' } },
    { run: `alarm list -w ${format}`, mask: ALARM_GAP },
    { run: `alarm list --hex -w ${format}`, mask: ALARM_GAP },
    { run: `endpoint health -w ${format}`, mask: DURATION },
    { run: `alarm disarm -w ${format}`, mask: ALARM_GAP },
  ]),
  ...['alarm list x', 'alarm disarm x', 'move-leader 123', 'move-leader xyz', 'move-leader'],
  ...inFormats(`move-leader ${MEMBER_ID}`),
  ...[
    'downgrade validate 3.5',
    'downgrade validate 3.6',
    'downgrade validate 3.6 -w json',
    'downgrade validate 1.0',
    "downgrade enable ''",
    'downgrade enable',
    'downgrade cancel',
  ],
  ...[
    'snapshot save $D/saved.db',
    'snapshot save $D/saved.db --command-timeout 1m -w json',
    'snapshot save $D/no/saved.db',
    'snapshot save',
    'snapshot save $D/two.db --endpoints $E,$E',
  ],
  ...inFormats('snapshot status $D/etcd.db', [...TABULAR, 'protobuf']),
  ...[
    'snapshot status $D/none.db',
    'snapshot status',
    'snapshot restore $D/none.db --data-dir $D/a',
    'snapshot restore $D/saved.db --data-dir $D/b',
    'snapshot restore $D/saved.db --data-dir $D/b',
  ],
  ...[
    'snapshot restore $D/etcd.db --data-dir $D/c --bump-revision 5',
    'snapshot restore $D/etcd.db --data-dir $D/d --bump-revision 5 --mark-compacted --initial-memory-map-size 1048576',
  ],
  ...[
    'member add',
    'member add two',
    'member add two --peer-urls nowhere',
    'member add two http://127.0.0.1:1',
    'member remove 123',
    'member remove xyz',
    'member promote 123',
    'member update 123 --peer-urls http://127.0.0.1:1',
  ],
  // etcd derives an ID from the URLs and the current second, and never reuses a removed one.
  ...['-w simple', '-w json', '-w json --hex'].flatMap((flags, round) =>
    [
      `member add 二 --learner --peer-urls http://127.0.0.1:1,http://127.0.0.1:2${round} ${flags}`,
      `member update $M --peer-urls http://127.0.0.1:3 ${flags}`,
      `member list ${flags}`,
      'member list -w table',
      'member update $M',
      `member remove $M ${flags}`,
    ].map((run) => ({ run, isUnordered: true })),
  ),
  { run: 'member add two --peer-urls http://127.0.0.1:1', isUnordered: true },
]

export const SCRIPTS: Readonly<Record<string, readonly Step[]>> = {
  keys: KEYS,
  transactions: TRANSACTIONS,
  streams: STREAMS,
  leases: LEASES,
  access: ACCESS,
  cluster: CLUSTER,
}
