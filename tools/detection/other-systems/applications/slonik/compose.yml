# The API keeps sets in a table, through the pool of Slonik.
services:
  api:
    extends: { file: ../services.yml, service: app }
    command: node slonik/api.mjs
    expose: [8080]
    depends_on:
      postgres: { condition: service_healthy }

  postgres:
    extends: { file: ../services.yml, service: postgres }

volumes:
  data:
