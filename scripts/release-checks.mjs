/**
 * The checks that take too long for CI. A check has one or more steps, and each step runs an npm
 * `script`. It gets the arguments in `short`, or with --full those in `full`. `minutes` is the time
 * planned for the short size, on two cores with warm caches. A step without it runs only with
 * --full.
 */

import * as summaries from './checks/summaries.mjs'

const CHAOS_PARTS = 4
/** A short run takes one of this many samples of the matrix, chosen by the seed. */
const CHAOS_SAMPLES = 54
const KEPT = 'dist-bench/failures'

/** Another `seed` gives the simulator, the chaos runs and the fuzzer other inputs. */
export function releaseChecks(seed = 1) {
  const checks = { ...simulated(seed), ...underLoad(seed), ...underFaults(seed), ...outside() }
  return Object.entries(checks).map(([name, steps]) => ({ name, steps }))
}

function simulated(seed) {
  return {
    fuzz: [
      {
        title: 'fuzzing',
        script: `fuzz --seed ${seed}`,
        short: '--inputs 8000 --workers 2',
        minutes: 3,
        summary: summaries.fuzz,
      },
      {
        title: 'fuzzing the listeners',
        script: 'test:slow test/fuzz/conversations',
        env: { QUORATE_TEST_FACTOR: '20', QUORATE_TEST_SEED: String(seed) },
        minutes: 2,
        summary: summaries.tests,
      },
    ],
    compatibility: [
      {
        title: 'comparison with the last release',
        script: 'test:slow test/compatibility',
        env: { QUORATE_TEST_FACTOR: '5', QUORATE_TEST_SEED: String(seed) },
        minutes: 8,
        summary: summaries.tests,
      },
    ],
    'newest-node': [
      {
        title: 'quick tests on Node 26',
        script: 'test:newest',
        minutes: 3,
        summary: summaries.tests,
      },
    ],
    simulator: [
      {
        title: "the simulator's profiles",
        script: 'test:slow test/sim/profiles',
        // With this factor, the profiles must reach every rare event.
        env: { QUORATE_TEST_FACTOR: '6' },
        summary: summaries.tests,
      },
      {
        title: 'simulator',
        // Seeds above 100,000 include standbys and reverts.
        script: `sim --from ${100_001 + seed * 5000} --failures ${KEPT}`,
        short: '--seeds 100 --workers 2',
        full: '--seeds 5000',
        minutes: 3,
        summary: summaries.schedules,
      },
    ],
    drills: [
      {
        title: 'recovery drills',
        script: `sim drills --recovery --from ${1 + seed * 2000}`,
        short: '--count 30',
        full: '--count 2000',
        minutes: 2,
        summary: summaries.drills,
      },
    ],
    mutants: [
      {
        title: 'control: mutants',
        script: 'sim:mutants --keep-seeds',
        short: '--quick --workers 2',
        minutes: 10,
        summary: summaries.mutants,
      },
    ],
  }
}

function underLoad(seed) {
  const storm = 'bench storm --only quorate'
  return {
    storms: [
      { title: 'storms', script: storm, minutes: 12, summary: summaries.storms },
      {
        title: 'leaking clients',
        script: `${storm} --storm leaked-connections,leaked-streams,leaked-leases --seconds 60`,
        minutes: 4,
        summary: summaries.storms,
      },
    ],
    growth: [{ title: 'growth', script: 'bench soak', minutes: 10, summary: summaries.growth }],
    features: [
      {
        title: 'features at ten times the size',
        script: `bench features --only quorate --seed ${seed}`,
        minutes: 7,
        summary: summaries.features,
      },
    ],
    'long-tests': [
      { title: 'long tests', script: 'test:long', minutes: 48, summary: summaries.tests },
      {
        title: 'all large revisions',
        script: 'test:long test/integration/large-revisions',
        env: { QUORATE_TEST_FACTOR: '9' },
        summary: summaries.tests,
      },
    ],
    year: [{ title: "an operator's year", script: 'bench soak --year' }],
  }
}

function underFaults(seed) {
  const chaos = `chaos --seed ${seed} --retries 3 --keep ${KEPT}`
  const parts = Array.from({ length: CHAOS_PARTS }, (_, index) => ({
    title: `chaos, part ${index + 1}`,
    script: chaos,
    short: `--part ${index * CHAOS_SAMPLES + (seed % CHAOS_SAMPLES) + 1}/${CHAOS_PARTS * CHAOS_SAMPLES}`,
    full: `--part ${index + 1}/${CHAOS_PARTS}`,
    minutes: 3,
    summary: summaries.chaos,
  }))
  return {
    disks: [
      {
        title: 'power cuts',
        script: 'chaos disks power-cut',
        short: `--cuts 20 --controls 1 --seed ${seed}`,
        minutes: 3,
        summary: summaries.powerCuts,
      },
      {
        title: 'damaged stores',
        script: 'chaos disks damaged-stores',
        short: '--flips 512 --step 251',
        full: '--step 61',
        minutes: 1,
        summary: summaries.damagedStores,
      },
      {
        title: 'damaged servers',
        script: 'chaos disks damaged-servers',
        short: `--images 60 --seed ${seed}`,
        minutes: 1,
        summary: summaries.damagedServers,
      },
      {
        title: 'control: erased disks',
        script: `${chaos} --only forget-all`,
        minutes: 1,
        summary: summaries.chaos,
      },
    ],
    ...Object.fromEntries(parts.map((step, index) => [`chaos-${index + 1}`, [step]])),
  }
}

function outside() {
  return {
    etcd: [
      proof("etcd's common tests", 'etcd common', { minutes: 10 }),
      proof("etcd's end-to-end tests", 'etcd e2e', {
        short: '--only ^TestCurlV3[A-Z]',
        minutes: 2,
      }),
    ],
    kubernetes: [
      proof("Kubernetes's tests", 'kubernetes', {
        short: '--only ^apiserver/TestAPIListChunking',
        minutes: 1,
      }),
    ],
    robustness: [
      proof("etcd's robustness suite", 'robustness processes', {
        short: '--count 10',
        full: '--count 64',
        minutes: 2,
      }),
      proof("etcd's validators", 'robustness schedules', { short: '--count 20', minutes: 1 }),
      proof('control: changed responses', 'robustness changed', { short: '--count 1', minutes: 1 }),
      proof('control: planted bugs', 'robustness bugs', {
        short: '--only proposed-twice',
        minutes: 1,
      }),
      proof('control: etcd itself', 'robustness etcd'),
    ],
    tla: [
      proof('TLC, on traces', 'tla traces', { short: '--count 10', minutes: 1 }),
      proof('control: bugs in Raft', 'tla mutants', { short: '--only two-votes', minutes: 1 }),
      proof('TLC, on the model', 'tla model'),
    ],
  }
}

function proof(title, part, sizes) {
  return { title, script: `prove ${part}`, summary: summaries.proof, ...sizes }
}
