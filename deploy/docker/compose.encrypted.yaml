# Adds a backup key to compose.yaml. The image's user, 1000, must be able to read the file.
#
#   quorate backup-key ~/backup.key
#   BACKUP_KEY=~/backup.key ETCD_BACKUP_TO=/backups docker compose \
#     -f deploy/docker/compose.yaml -f deploy/docker/compose.encrypted.yaml up

x-key: &key
  secrets: [backup-key]
  environment:
    ETCD_BACKUP_KEY_FILE: /run/secrets/backup-key

services:
  n1: *key
  n2: *key
  n3: *key

secrets:
  backup-key:
    file: ${BACKUP_KEY:?name the key file}
