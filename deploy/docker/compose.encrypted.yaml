# Adds a backup key to compose.yaml. The image's user, 1000, must be able to read the file.
# Name its folder: if you name the file, a running member does not notice when you replace it.
#
#   mkdir ~/keys && quorate backup-key ~/keys/backup.key
#   BACKUP_KEY=~/keys ETCD_BACKUP_TO=/backups docker compose \
#     -f deploy/docker/compose.yaml -f deploy/docker/compose.encrypted.yaml up

x-key: &key
  volumes:
    - type: bind
      source: ${BACKUP_KEY:?name the folder of backup.key}
      target: /run/secrets/backup-key
      read_only: true
  environment:
    ETCD_BACKUP_KEY_FILE: /run/secrets/backup-key

services:
  n1: *key
  n2: *key
  n3: *key
