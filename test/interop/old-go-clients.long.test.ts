/** Earlier releases of etcd's Go client. Each needs a build of its own gRPC. */

import { findGo } from '../support/programs/go.ts'
import { goClient, testAtFullSpeed } from './full-speed-runs.ts'
import { CLIENT_3_4 } from './go-modules.ts'
import { testTutorialsWith } from './go-tutorials.ts'

testTutorialsWith(CLIENT_3_4)
testTutorialsWith('go.etcd.io/etcd/client/v3 v3.5.33')
testTutorialsWith('go.etcd.io/etcd/client/v3 v3.6.14')

testAtFullSpeed({ name: 'Go clientv3 3.4', needs: [findGo()], prepare: goClient(CLIENT_3_4) })
