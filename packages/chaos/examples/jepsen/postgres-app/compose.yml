# An HTTP application in front of PostgreSQL.
x-args: &args
  BASE_IMAGE: ${SEAWORTHY_BASE_IMAGE:-node:26-bookworm-slim}

services:
  db:
    build: { context: ., dockerfile: db.Dockerfile, args: *args }
    volumes: ['db:/var/lib/postgresql/data']
    healthcheck:
      test: [CMD, pg_isready]
      interval: 3s
      retries: 20

  app:
    build: { context: ., dockerfile: app.Dockerfile, args: *args }
    environment:
      PGHOST: db
      PGUSER: postgres
    ports: ['127.0.0.1:8080:8080']
    depends_on:
      db: { condition: service_healthy }

volumes:
  db:
