workers: 8
db:
  host: db1
  port: 5432
