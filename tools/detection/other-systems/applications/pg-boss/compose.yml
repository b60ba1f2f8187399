# The API queues each element with pg-boss, and the worker adds it to its set.
services:
  api:
    extends: { file: ../services.yml, service: app }
    command: node pg-boss/api.mjs
    expose: [8080]
    depends_on:
      postgres: { condition: service_healthy }

  worker:
    extends: { file: ../services.yml, service: app }
    command: node pg-boss/worker.mjs
    depends_on:
      postgres: { condition: service_healthy }

  postgres:
    extends: { file: ../services.yml, service: postgres }

volumes:
  data:
