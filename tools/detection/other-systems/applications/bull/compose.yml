# The API queues each order with Bull, and the worker ships it a second later.
services:
  api:
    extends: { file: ../services.yml, service: app }
    command: node bull/api.mjs
    expose: [8080]
    depends_on:
      redis: { condition: service_healthy }

  worker:
    extends: { file: ../services.yml, service: app }
    command: node bull/worker.mjs
    depends_on:
      redis: { condition: service_healthy }

  redis:
    extends: { file: ../services.yml, service: redis }

volumes:
  data:
