/** The checks that take too long for CI. Each is a list of npm scripts with their arguments. */

const CHAOS_PARTS = 4
const KEPT = 'dist-bench/failures'

/** Another `seed` gives the simulator, the chaos runs and the fuzzer other inputs. */
export function releaseChecks(seed = 1) {
  const chaos = Array.from({ length: CHAOS_PARTS }, (_, index) => ({
    name: `chaos-${index + 1}`,
    scripts: [`chaos --part ${index + 1}/${CHAOS_PARTS} --seed ${seed} --retries 3 --keep ${KEPT}`],
  }))
  return [
    { name: 'long-tests', scripts: ['test:long'] },
    { name: 'fuzz', scripts: [`fuzz --seed ${seed}`] },
    {
      name: 'simulator',
      // With this factor, the profiles must reach every rare event.
      env: { QUORATE_TEST_FACTOR: '6' },
      scripts: [
        'test:slow test/sim/profiles',
        // Seeds above 100,000 include standbys and reverts.
        `sim --seeds 5000 --from ${100_001 + seed * 5000} --failures ${KEPT}`,
      ],
    },
    { name: 'drills', scripts: [`sim drills --recovery --count 2000 --from ${1 + seed * 2000}`] },
    { name: 'mutants', scripts: ['sim:mutants --keep-seeds'] },
    { name: 'etcd', scripts: ['prove etcd'] },
    { name: 'kubernetes', scripts: ['prove kubernetes'] },
    {
      name: 'robustness',
      scripts: [
        'prove robustness schedules changed bugs etcd',
        'prove robustness processes --count 64',
      ],
    },
    { name: 'tla', scripts: ['prove tla'] },
    {
      name: 'disks',
      scripts: ['power-cut', 'damaged-stores --step 61', 'damaged-servers'].map(
        (part) => `chaos disks ${part}`,
      ),
    },
    { name: 'year', scripts: ['bench soak --year'] },
    ...chaos,
  ]
}
