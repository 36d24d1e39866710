/**
 * A write that touches at least this many keys is spread over several turns. Large deletions finish
 * after their entry is applied (mvcc/sweep.ts), large responses are read after it
 * (response-records.ts), and large compares run before it (known-compares.ts).
 *
 * A lease with this many keys also keeps them sorted: sorting 300,000 keys when it
 * expires would take a third of a second.
 */
export const MANY_KEYS = 1000
