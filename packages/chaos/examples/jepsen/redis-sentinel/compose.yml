# A primary, two replicas and three sentinels. Each server syncs every write, so a restart alone loses nothing.
x-build: &build
  context: .
  args:
    BASE_IMAGE: ${SEAWORTHY_BASE_IMAGE:-node:26-bookworm-slim}

x-redis: &redis
  build: *build
  command: --protected-mode no --appendonly yes --appendfsync always --repl-diskless-sync-delay 0
  expose: [6379]

x-replica: &replica
  <<: *redis
  depends_on: [redis1]
  environment:
    CONFIG: replicaof redis1 6379

x-sentinel: &sentinel
  build: *build
  command: --sentinel
  expose: [26379]
  depends_on: [redis1, redis2, redis3]
  environment:
    CONFIG: |
      sentinel resolve-hostnames yes
      sentinel monitor main redis1 6379 2
      sentinel down-after-milliseconds main 1500
      sentinel failover-timeout main 4000

services:
  redis1: *redis
  redis2: *replica
  redis3: *replica
  sentinel1: *sentinel
  sentinel2: *sentinel
  sentinel3: *sentinel
