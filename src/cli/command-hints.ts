/** Advice for a word that is not a command. */

import { nearestWord } from '../base/nearest-word.ts'

/** Maps each hint to the commands of etcdctl 2, redis-cli, consul, git or the shell that get it. */
const HINTS = {
  '"quorate" alone starts the server': 'agent daemon dev etcd listen run serve server start up',
  'write a key with "quorate put KEY VALUE"': 'add create edit mk set update write',
  'folders need not be created: write a key with "quorate put FOLDER/KEY VALUE"': 'mkdir setdir',
  'read a key with "quorate get KEY"': 'cat read show',
  'list keys with "quorate get PREFIX --prefix --keys-only"': 'dir find keys list scan tree',
  'delete a key with "quorate del KEY", or a folder with --prefix': 'delete remove rm rmdir unset',
  'go back with "quorate revert KEY --at TIME"': 'rollback undelete undo',
  'list changes with "quorate history KEY"': 'blame changes log',
  'follow changes with "quorate watch KEY"': 'exec-watch follow monitor subscribe tail',
  'list the members with "quorate member list"': 'cluster members nodes peers',
  'check the cluster with "quorate health --cluster"': 'cluster-health ping',
  'see versions, sizes and the leader with "quorate status --cluster"': 'info leader stats',
  'pass --user to each command, or set ETCDCTL_USER': 'login',
  'the server has the console: open http://127.0.0.1:2379/ui/, or /ui/ at its address':
    'console dashboard gui ui web',
}

export function hintFor(word: string, commands: readonly string[]): string {
  const known = Object.entries(HINTS).find(([, words]) =>
    words.split(' ').includes(word.toLowerCase()),
  )
  if (known !== undefined) return known[0]
  if (/^\d+$/.test(word)) return `did you mean --port ${word}?`
  const nearest = nearestWord(word, commands)
  return nearest === undefined ? 'see --help' : `did you mean ${nearest}?`
}
