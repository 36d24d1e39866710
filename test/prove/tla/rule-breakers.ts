/** Mutants that break a rule of the specification. It has no rules on liveness or reads. */

export const RULE_BREAKERS = [
  'commit-by-count',
  'promise-before-sync',
  'answer-before-sync',
  'own-vote-too-early',
  'requests-before-log',
  'refusal-overstates-commit',
  'forgotten-vote',
  'two-votes',
  'evidence-frees-vote',
  'votes-for-short-logs',
  'old-votes-count',
  'learner-campaigns',
  'two-conf-changes',
  'members-lost-in-snapshot',
  'stale-write-counts',
  'append-cuts-log',
  'heartbeat-commits',
  'commit-beyond-append',
  'votes-by-count',
  'answers-of-old-terms',
]
