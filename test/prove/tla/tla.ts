/** TLC checks our Raft against the TLA+ specification of etcd-io/raft. */

import type { Proof } from '../proof.ts'
import { tryMutants } from './mutants.ts'
import { tlcNeeds } from './tlc.ts'
import { validateTraces } from './traces.ts'

export const TLA: Proof = {
  name: 'tla',
  needs: tlcNeeds,
  parts: [
    {
      name: 'traces',
      about: "TLC validates the simulator's traces against etcd's specification of Raft",
      count: 200,
      run: validateTraces,
    },
    {
      name: 'mutants',
      about: 'TLC refuses the traces of builds with a planted bug',
      count: 60,
      share: 0.75,
      run: tryMutants,
    },
  ],
}
