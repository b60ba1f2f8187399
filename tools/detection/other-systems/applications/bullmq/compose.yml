# The API queues each order with BullMQ, and the worker ships it.
services:
  api:
    extends: { file: ../services.yml, service: app }
    command: node bullmq/api.mjs
    expose: [8080]
    depends_on:
      redis: { condition: service_healthy }

  worker:
    extends: { file: ../services.yml, service: app }
    command: node bullmq/worker.mjs
    depends_on:
      redis: { condition: service_healthy }

  redis:
    extends: { file: ../services.yml, service: redis }

volumes:
  data:
