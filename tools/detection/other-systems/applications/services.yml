# The services that the applications extend.
x-base: &base
  BASE_IMAGE: '${SEAWORTHY_BASE_IMAGE:-node:26-bookworm-slim}'

services:
  app:
    build:
      context: .
      target: app
      args: { <<: *base, PACKAGES: '${PACKAGES:?name the npm packages as in subjects.ts}' }
    restart: unless-stopped

  redis:
    build: { context: ., target: redis, args: *base }
    restart: unless-stopped
    volumes: ['data:/var/lib/redis']
    healthcheck: { test: 'redis-cli ping | grep PONG', interval: 2s, retries: 30 }

  postgres:
    build: { context: ., target: postgres, args: *base }
    restart: unless-stopped
    volumes: ['data:/var/lib/postgresql/data']
    healthcheck: { test: [CMD, pg_isready], interval: 2s, retries: 30 }
