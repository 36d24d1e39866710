/** The storms. Each is a set of loads from `go/loads.go`, and of faults. */

/** Each load's unit of useful work. */
export const UNITS = {
  'small-lists': 'small lists',
  'large-lists': 'large lists',
  reconnects: 'connections',
  'stuck-watchers': 'watched puts',
  fleet: 'events',
  'large-puts': 'large puts',
  'small-puts': 'small puts',
  leases: 'leases expired',
  'cold-gets': 'gets',
  'cold-pages': 'pages',
  'cold-snapshots': 'MB of snapshots',
  'leaked-connections': 'connections',
  'leaked-streams': 'streams',
  'leaked-leases': 'leases',
} as const

export type Load = keyof typeof UNITS
export type Fault = 'slow-disk' | 'hung-backup' | 'frozen-leader' | 'read-latency'

export interface Storm {
  readonly name: string
  readonly loads: readonly Load[]
  readonly faults: readonly Fault[]
  /** Whether keys and leases start near their memory limit. */
  readonly isFull?: boolean
  /**
   * For a test, which must not depend on the machine's speed: the storm's time counts from the
   * first call that is refused for lack of memory, and the bystander has a longer lease.
   */
  readonly isPatient?: boolean
}

const TOGETHER: Storm = {
  name: 'together',
  // The leases come last: their clock starts when they are prepared.
  loads: [
    'small-lists',
    'large-lists',
    'reconnects',
    'stuck-watchers',
    'large-puts',
    'small-puts',
    'leases',
  ],
  faults: ['slow-disk', 'hung-backup', 'frozen-leader'],
}

export const STORMS: readonly Storm[] = [
  { name: 'calm', loads: [], faults: [] },
  { name: 'small-lists', loads: ['small-lists'], faults: [] },
  { name: 'large-lists', loads: ['large-lists'], faults: [] },
  { name: 'reconnects', loads: ['reconnects'], faults: [] },
  { name: 'leases', loads: ['leases'], faults: [] },
  { name: 'stuck-watchers', loads: ['stuck-watchers'], faults: [] },
  { name: 'fleet', loads: ['fleet'], faults: [] },
  { name: 'slow-disk', loads: ['large-puts'], faults: ['slow-disk'] },
  { name: 'hung-backup', loads: ['small-puts'], faults: ['hung-backup'] },
  { name: 'frozen-leader', loads: ['small-puts'], faults: ['frozen-leader'] },
  { name: 'cold', loads: ['cold-gets', 'cold-pages', 'cold-snapshots'], faults: ['read-latency'] },
  { name: 'leaked-connections', loads: ['leaked-connections'], faults: [] },
  { name: 'leaked-streams', loads: ['leaked-streams'], faults: [] },
  { name: 'leaked-leases', loads: ['leaked-leases'], faults: [] },
  TOGETHER,
  { ...TOGETHER, name: 'together-full', isFull: true },
]

export interface Plan {
  /** The part of the storm that can run, if any. */
  readonly storm: Storm | undefined
  /** One line for each fault that is left out. */
  readonly omissions: readonly string[]
}

/** Leaves out each fault that has an obstacle, and skips a storm that has no fault left. */
export function planOf(storm: Storm, obstacles: Partial<Record<Fault, string>>): Plan {
  const faults = storm.faults.filter((fault) => obstacles[fault] === undefined)
  const omitted = storm.faults.filter((fault) => !faults.includes(fault))
  const isSkipped = omitted.length > 0 && faults.length === 0
  return {
    storm: isSkipped ? undefined : { ...storm, faults },
    omissions: omitted.map(
      (fault) => `${isSkipped ? 'skipped' : `ran without ${fault}`}: ${obstacles[fault]}`,
    ),
  }
}
