/** TLC checks our Raft against the TLA+ specification of etcd-io/raft. */

import type { Proof } from '../proof.ts'
import { checkModel } from './model.ts'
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
      count: 100,
      share: 0.75,
      run: tryMutants,
    },
    {
      name: 'model',
      about: 'TLC searches the specification with our own rules, for three members',
      run: checkModel,
    },
  ],
}
