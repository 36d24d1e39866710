/** The root file system of a minimal Debian with systemd, and a user `ann` who may use sudo. */

import { createHash } from 'node:crypto'
import { cachedFolder } from '../../support/programs/cached-folder.ts'

const BUILD = String.raw`
umask 022
unset TMPDIR
debootstrap --variant=minbase --include=dbus,logrotate,openssl,sudo,systemd-sysv trixie "$1"
cd "$1"
chroot . /usr/sbin/useradd --create-home ann
echo 'ann ALL=(ALL) NOPASSWD: ALL' > etc/sudoers.d/ann
echo 'APT::Get::Assume-Yes true; Dpkg::Use-Pty false;' > etc/apt/apt.conf
# The kernel belongs to the host, and timers would disturb a test.
for unit in systemd-binfmt.service systemd-modules-load.service systemd-sysctl.service \
    proc-sys-fs-binfmt_misc.automount getty.target apt-daily.timer apt-daily-upgrade.timer \
    dpkg-db-backup.timer fstrim.timer logrotate.timer; do
  ln -s /dev/null etc/systemd/system/$unit
done
truncate -s 0 etc/apt/sources.list etc/machine-id etc/resolv.conf
rm -rf etc/hostname var/cache/apt/archives/*.deb var/lib/apt/lists/* var/lib/dbus/machine-id`

/** The first call downloads it. In namespaces of its own, an interrupted build leaves no mounts. */
export function debianRoot(): Promise<string> {
  const version = createHash('sha256').update(BUILD).digest('hex').slice(0, 8)
  const isolated = ['unshare', '--mount-proc', '--pid', '--kill-child']
  return cachedFolder(`debian-${version}`, () => [...isolated, 'sh', '-ec', BUILD, 'sh'])
}
