# The API stores each order in a table, from which the worker takes and ships it.
services:
  api:
    extends: { file: ../services.yml, service: app }
    command: node pg/api.mjs
    expose: [8080]
    depends_on:
      postgres: { condition: service_healthy }

  worker:
    extends: { file: ../services.yml, service: app }
    command: node pg/worker.mjs
    depends_on:
      postgres: { condition: service_healthy }

  postgres:
    extends: { file: ../services.yml, service: postgres }

volumes:
  data:
