/** Bugs in cluster membership. */

import type { Mutant } from './mutant.ts'

export const MEMBER_MUTANTS: readonly Mutant[] = [
  {
    name: 'two-memberships',
    bug: 'a snapshot changes the voters but not the member list (etcd #19557, #20967)',
    file: 'server/apply/applier.ts',
    was: `    this.membership.adopt(checkpoint.membership)
`,
    is: '',
  },
  {
    name: 'unready-promoted',
    profile: 'churn',
    bug: 'a learner is promoted before it has caught up (etcd PR 15096, PR 11640)',
    file: 'server/cluster/reconfiguration.ts',
    was: `if (isAway || !hasCaughtUp(id, status)) return 'learner-not-ready'`,
    is: 'void isAway',
  },
  {
    name: 'quorum-checked-once',
    profile: 'impatient',
    bug: 'parallel changes of members all pass the check for the same voters (0.8.0)',
    file: 'server/consensus/proposer.ts',
    was: 'proposal.recheck?.() ?? proposal.data',
    is: 'proposal.data',
    also: [
      {
        file: 'server/consensus/message-intake.ts',
        was: 'checkedVoters.length > 0 &&',
        is: 'false &&',
      },
    ],
  },
  {
    name: 'diverged-with-a-majority',
    bug: 'a healthy leader exits when a lagging member has another founding time (0.12.0)',
    file: 'server/bootstrap/lost-history.ts',
    was: 'if (await isKnownToMajority(self, own, ports.query))',
    is: 'if (false as boolean)',
    test: {
      file: 'server/bootstrap/lost-history.test.ts',
      name: 'a member that a majority knows never exits',
    },
  },
  {
    name: 'founding-time-by-replay-only',
    bug: 'a member that replays an old log gets a founding time that the others lack (0.12.0)',
    file: 'server/cluster/peers.ts',
    was: 'foundingTime.onReported(ping.foundedMs)',
    is: 'void foundingTime',
    test: {
      file: 'fixtures/joining.process.test.ts',
      name: 'members that join by replay and by snapshot reach the state of',
    },
  },
  {
    name: 'update-promotes',
    profile: 'churn',
    bug: 'an address update promotes a learner (etcd PR 21736)',
    file: 'server/apply/membership.ts',
    was: 'this.#merge(change.id, { peerUrls: change.peerUrls })',
    is: 'this.#merge(change.id, { peerUrls: change.peerUrls, isLearner: false })',
  },
  {
    name: 'old-id-without-data',
    profile: 'lost-disks',
    bug: 'a member that has lost its data comes back under its old id',
    file: 'server/bootstrap/rejoin.ts',
    was: 'if (former.isExpected && (await this.#isNewToAll(cluster, former.id)))',
    is: 'if (true as boolean)',
  },
  {
    name: 'founds-without-all',
    profile: 'lost-disks',
    bug: 'members without data found a cluster while another one is silent',
    file: 'server/bootstrap/rejoin.ts',
    was: 'reports.length === count && ',
    is: 'reports.length > 0 && ',
  },
]
