/** The real sudo for an ordinary user, in a mount namespace that leaves the machine unchanged. */

import { realpathSync } from 'node:fs'
import { join } from 'node:path'
import { AS_ROOT, findProgram, programOf } from './programs.ts'

const SUDO = findProgram('sudo-unpacked')

export const SUDO_NEEDS = [AS_ROOT, SUDO, findProgram('unshare'), findProgram('setpriv')]

/** $1 is an empty folder, and $2 holds the files of Debian's package. */
const SET_UP = `
set -e
own=$1 package=$2; shift 2
mount -t tmpfs -o mode=755 tmpfs "$own"
mkdir -p "$own/bin" "$own/etc/pam.d"
install -m 4755 "$package/usr/bin/sudo" "$own/bin"
printf 'Defaults !syslog, !fqdn\\nnobody ALL=(ALL) NOPASSWD:SETENV: ALL\\n' >"$own/etc/sudoers"
printf '%s required pam_permit.so\\n' auth account session >"$own/etc/pam.d/sudo"
echo "127.0.0.1 localhost $(uname -n)" >"$own/etc/hosts"
mount -t overlay -o "lowerdir=$own/etc:/etc" overlay /etc
mount -t overlay -o "lowerdir=$package/usr/libexec:/usr/libexec" overlay /usr/libexec
# The capability lets the user read a checkout in root's home. It allows no signals.
PATH=$own/bin:$PATH exec setpriv --reuid=nobody --regid=nogroup --clear-groups \\
  --inh-caps=+dac_read_search --ambient-caps=+dac_read_search "$@"`

/** Returns the words that run a command as a user who may use sudo. `folder` must be empty. */
export function asSudoer(folder: string): string[] {
  const files = join(realpathSync(programOf(SUDO).path), '../../files')
  return ['unshare', '--mount', 'sh', '-c', SET_UP, 'sh', folder, files]
}
