# A shop: the API queues each order in Redis, and a worker charges it in PostgreSQL.
x-build: &build
  context: .
  args: { BASE_IMAGE: '${SEAWORTHY_BASE_IMAGE:-node:26-bookworm-slim}' }

x-app: &app
  build: { <<: *build, target: app }
  restart: unless-stopped
  depends_on:
    db: { condition: service_healthy }
    queue: { condition: service_started }

services:
  api:
    <<: *app
    command: node api.mjs
    ports: ['127.0.0.1:8080:8080']

  worker:
    <<: *app
    command: node worker.mjs

  queue:
    build: { <<: *build, target: redis }
    volumes: ['queue:/var/lib/redis']

  db:
    build: { <<: *build, target: postgres }
    volumes: ['db:/var/lib/postgresql/data']
    healthcheck: { test: [CMD, pg_isready], interval: 2s, retries: 30 }

volumes:
  queue:
  db:
