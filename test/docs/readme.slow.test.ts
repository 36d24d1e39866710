/** Types the README's commands into a shell that has a fresh clone and a network of its own. */

import { expect, test } from 'vitest'
import { findEtcdctl, isMissing, programOf, suiteName } from '../support/programs/programs.ts'
import { CLONE_NEEDS, shellInFreshClone } from './fresh-clone.ts'
import { readPage } from './pages.ts'

/** The commands that keep running, and the line that each prints when it is ready. */
const SERVERS: Readonly<Record<string, RegExp>> = {
  'npm start': /ready to serve client requests/,
  'node dist/server': /one\.etcd[^]*ready to serve client requests/,
  'npm run cluster': /all members are ready/,
}
/** These take minutes. */
const LEFT_OUT = /^npm (test$|run bench)/

const README = readPage('README.md')
const etcdctl = findEtcdctl()
const NEEDS = [...CLONE_NEEDS, etcdctl]

/** Returns each command, with the output that the page shows for it. */
function commands(): { command: string; shown: string }[] {
  return [...README.matchAll(/^```(sh|console)\n(.*?)^```/gms)]
    .flatMap(([, kind, text = '']) => text.split(kind === 'sh' ? '\n' : /^\$ /m))
    .filter((entry) => entry !== '')
    .map((entry) => {
      const [line = '', ...output] = entry.split('\n')
      return { command: line.replace(/\s+#.*/, ''), shown: output.join('\n') }
    })
    .filter(({ command }) => !LEFT_OUT.test(command))
}

test.skipIf(isMissing(...NEEDS))(
  suiteName("the README's commands run in order in a fresh clone", ...NEEDS),
  async () => {
    const shell = await shellInFreshClone()
    shell.write(`ln -s '${programOf(etcdctl).path}' ~/bin/etcdctl\n`)

    for (const [at, { command, shown }] of commands().entries()) {
      const ready = SERVERS[command.split(' --')[0]!]
      if (ready !== undefined) {
        // The page says to stop the first server before the second.
        shell.write(`if [ -n "$!" ]; then kill $!; wait; fi; ${command} &\n`)
        await shell.waitForOutput(ready)
        continue
      }
      if (command.startsWith('quorate watch')) {
        shell.write(`(${command} </dev/null & echo $! >~/watch.pid)\n`)
        await shell.waitForOutput(new RegExp(shown))
        shell.write('kill $(cat ~/watch.pid)\n')
        continue
      }
      shell.write(`${command} </dev/null; echo "finished ${at}."\n`)
      await shell.waitForOutput(new RegExp(`finished ${at}\\.`))
      expect(String(shell.stdout)).toContain(`${shown}finished ${at}.`)
    }
    expect(shell.output).toMatch(/"workers": ?"8"/)
  },
)
