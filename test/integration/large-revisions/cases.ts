/** Each way to make a large revision, with each shape of keys, in each size of container. */

/** DNS and the service lists read this folder. */
export const FOLDER = '/skydns/local/skydns/big/'
export const FOLDER_END = '/skydns/local/skydns/big0'
/** Sorts after all other keys. It is written after the large revision, and ends each watch. */
export const LAST_KEY = `${FOLDER}zz`

export const WAYS = ['a range deletion', 'a revocation', 'an expiry', 'a transaction'] as const
export const SHAPES = {
  'short keys': { keyBytes: 34, valueBytes: 20 },
  'long keys': { keyBytes: 2000, valueBytes: 20 },
  'large values': { keyBytes: 34, valueBytes: 15_000 },
}

export interface Case {
  readonly mib: number
  readonly way: (typeof WAYS)[number]
  readonly shape: keyof typeof SHAPES
}

const SIZES_MIB = [128, 256, 512]

/**
 * Each round has every way once, and among them every shape and every size. Nine rounds have all
 * combinations.
 */
export function casesOf(rounds: number): Case[] {
  const shapes = Object.keys(SHAPES) as Case['shape'][]
  return Array.from({ length: Math.min(rounds, 9) }, (_, round) =>
    WAYS.map((way, i) => {
      const mib = SIZES_MIB[(2 * i + round + Math.floor(round / 3)) % 3]!
      return { mib, way, shape: shapes[(i + round) % 3]! }
    }),
  ).flat()
}

export function titleOf({ mib, way, shape }: Case): string {
  return `${way} of ${shape} in ${mib} MiB hurts no member, and reaches every reader`
}

export function keyAt({ shape }: Case, index: number): string {
  return `${FOLDER}${String(index).padStart(8, '0')}`.padEnd(SHAPES[shape].keyBytes, 'k')
}

export function valueOf({ shape }: Case): string {
  return '{"host":"10.0.0.1"}'.padEnd(SHAPES[shape].valueBytes)
}
