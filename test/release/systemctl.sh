#!/bin/bash
# Stands in for systemctl in a scratch root. It runs quorate.service as systemd.exec(5) describes:
# with the unit's user, folders, variables and read-only file system.
set -eu
shopt -s inherit_errexit
PID=/run/quorate.pid
LOG=/run/quorate.log

values() {
  cat /usr/lib/systemd/system/quorate.service /etc/systemd/system/quorate.service.d/*.conf 2>/dev/null |
    sed -n "s/^$1=//p"
}
value() { values "$1" | tail -n 1; }
is_active() { [ -e $PID ] && kill -0 "$(cat $PID)" 2>/dev/null; }

stop() {
  if is_active; then kill "$(cat $PID)"; fi
  while is_active; do sleep 0.05; done
}

# Creates a folder, gives it to the user unless it is theirs already, and prints its real path.
own_folder() {
  local path=$1/$2
  if [ "$(value DynamicUser)" = yes ]; then
    path=$1/private/$2
    install -d -m 700 "$1/private"
    [ -L "$1/$2" ] || ln -sT "private/$2" "$1/$2"
  fi
  mkdir -p "$path"
  [ "$(stat -c %u "$path")" = "$uid" ] || chown -R "$uid:$gid" "$path"
  echo "$path"
}

# Runs in the service's own mount namespace.
run() {
  local uid=61234 gid=61234 user
  user=$(value User)
  if [ -n "$user" ]; then uid=$(id -u "$user") gid=$(id -g "$user"); fi
  local state logs
  state=$(own_folder /var/lib "$(value StateDirectory)")
  logs=$(own_folder /var/log "$(value LogsDirectory)")
  chmod "$(value StateDirectoryMode)" "$state"
  for path in "$state" "$logs" $(values ReadWritePaths); do
    if [ "${path#-}" != "$path" ] && [ ! -e "${path#-}" ]; then continue; fi
    path=${path#-}
    mount --rbind "$path" "$path"
    if [[ $path != */private/* ]]; then continue; fi
    # Only inside the service can its user pass through the private folder.
    mount --rbind "$path" /srv
    mount -t tmpfs -o mode=755 tmpfs "${path%/*}"
    mkdir "$path"
    mount --rbind /srv "$path"
  done
  mount -t tmpfs tmpfs /tmp
  mount -o remount,bind,ro /
  mapfile -t variables < <(
    values Environment
    for file in $(values EnvironmentFile); do grep -s '^[A-Z]' "${file#-}" || true; done
  )
  cd /
  exec setpriv --reuid="$uid" --regid="$gid" --clear-groups --no-new-privs \
    env -i PATH=/usr/local/bin:/usr/bin "${variables[@]}" $(value ExecStart)
}

start() {
  if is_active; then return; fi
  : >$LOG
  setsid unshare --mount "$0" run </dev/null >>$LOG 2>&1 &
  echo $! >$PID
  until [ -n "$no_block" ] || grep -q 'ready to serve client requests' $LOG; do
    is_active || { cat $LOG >&2; exit 1; }
    sleep 0.05
  done
}

verb='' no_block='' now=''
for word in "$@"; do
  case $word in
    --no-block) no_block=1 ;;
    --now) now=1 ;;
    -*) ;;
    *) verb=${verb:-$word} ;;
  esac
done

case $verb in
  run | start | stop) $verb ;;
  enable) if [ -n "$now" ]; then start; fi ;;
  restart) stop; start ;;
  try-restart) if is_active; then stop; start; fi ;;
  is-active) if is_active; then echo active; else echo inactive; exit 3; fi ;;
  daemon-reload) ;;
  *) echo "the stand-in for systemctl cannot $verb" >&2; exit 1 ;;
esac
