# Two replicas of the API keep each set as one document, which they change under a mutex.
services:
  api1:
    extends: { file: ../services.yml, service: app }
    command: node redis-semaphore/api.mjs
    expose: [8080]
    depends_on:
      redis: { condition: service_healthy }

  api2:
    extends: { file: ../services.yml, service: app }
    command: node redis-semaphore/api.mjs
    expose: [8080]
    depends_on:
      redis: { condition: service_healthy }

  redis:
    extends: { file: ../services.yml, service: redis }

volumes:
  data:
