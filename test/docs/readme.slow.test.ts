/** Types the README's commands into a shell that has a fresh clone and a network of its own. */

import { expect, onTestFinished, test } from 'vitest'
import { Child } from '../support/processes/child-process.ts'
import {
  AS_ROOT,
  findEtcdctl,
  findProgram,
  isMissing,
  suiteName,
} from '../support/programs/programs.ts'
import { temporaryDirectory } from '../support/storage/storage.ts'
import { pageNames, readPage, ROOT } from './pages.ts'

/** Clones the checkout in $1, with its edits. No registry is in reach, so it borrows the packages. */
const SET_UP = String.raw`
ip link set lo up
mount -t tmpfs tmpfs "$HOME"
cd "$HOME"
mkdir -p clone/node_modules changes work
git -C "$1" ls-files -z --cached --others --exclude-standard |
  tar -C "$1" -c --null --ignore-failed-read -T - | tar -C clone -x
mount -t overlay -o "lowerdir=$1/node_modules,upperdir=changes,workdir=work" overlay clone/node_modules
mkdir bin && ln -s "$(command -v "$ETCDCTL")" bin/etcdctl
cd clone
export npm_config_prefix=$HOME npm_config_cache=$HOME/cache npm_config_offline=true PATH=$HOME/bin:$PATH
exec bash -e`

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
const NEEDS = [AS_ROOT, findProgram('ip'), etcdctl]
const NAMESPACES = ['--mount', '--net', '--pid', '--fork', '--kill-child']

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
    const env = {
      HOME: await temporaryDirectory(),
      NO_COLOR: '1',
      ETCDCTL: etcdctl.ok ? etcdctl.program.path : '',
    }
    const args = [...NAMESPACES, '--mount-proc', 'bash', '-ec', SET_UP, 'bash', ROOT]
    const shell = new Child('unshare', args, { stdin: '', holdsStdin: true, env })
    onTestFinished(async () => void (await shell.kill9()))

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

test('the README links to every page of the manual', () => {
  const manual = pageNames().filter((page) => /^docs\/[^/]+$/.test(page))
  expect(manual.filter((page) => !README.includes(`(${page})`))).toEqual([])
})
