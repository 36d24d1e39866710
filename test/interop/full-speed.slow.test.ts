import { join } from 'node:path'
import { findGo } from '../support/programs/go.ts'
import { findPython, pythonWith } from '../support/programs/python.ts'
import { FETCH_MS, goClient, SOURCES, testAtFullSpeed } from './full-speed-runs.ts'
import { NEWEST_CLIENT } from './go-modules.ts'
import { javaCommand, MAVEN } from './jetcd.ts'

testAtFullSpeed({
  name: 'the newest Go clientv3',
  needs: [findGo()],
  prepare: goClient(NEWEST_CLIENT),
})

testAtFullSpeed({
  name: 'jetcd',
  needs: [MAVEN],
  prepare: () => javaCommand(join(SOURCES, 'FullSpeed.java')),
})

testAtFullSpeed({
  name: 'Python etcd3 on grpcio',
  needs: [findPython()],
  prepare: (folder) => [
    pythonWith(folder, ['etcd3==0.12.0'], FETCH_MS),
    join(SOURCES, 'full_speed.py'),
  ],
})

testAtFullSpeed({
  name: 'npm etcd3',
  needs: [],
  prepare: () => [process.execPath, join(SOURCES, 'node-client.mjs')],
})
