# The API pushes each order to a list of Redis, and the worker ships it.
services:
  api:
    extends: { file: ../services.yml, service: app }
    command: node ioredis/api.mjs
    expose: [8080]
    depends_on:
      redis: { condition: service_healthy }

  worker:
    extends: { file: ../services.yml, service: app }
    command: node ioredis/worker.mjs
    depends_on:
      redis: { condition: service_healthy }

  redis:
    extends: { file: ../services.yml, service: redis }

volumes:
  data:
