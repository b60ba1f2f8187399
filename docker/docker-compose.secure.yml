# Adds TLS and the user root to docker-compose.yml. From the root of the repository:
#
#   export COMPOSE_FILE=docker/docker-compose.yml:docker/docker-compose.secure.yml
#   docker compose up -d --build
#   export SEAWORTHY_PASSWORD=$(docker compose exec -T n1 cat /secrets/root-password)
#   docker compose run --rm client put greeting hello
#
# More: docs/operating/deploy.md#docker-compose.

x-node: &node
  environment:
    SEAWORTHY_INSECURE: 'false'
    SEAWORTHY_ROOT_PASSWORD_FILE: /secrets/root-password
    SEAWORTHY_TLS_DIR: /tls
  depends_on:
    setup: { condition: service_completed_successfully }

services:
  # Makes the password once, and renews the certificates whenever it runs. They are in volumes because the nodes' user
  # could not read private files of yours. Only this service sees the key of the authority.
  setup:
    # A tag of its own, since it is built at the same time as that of the nodes.
    image: seaworthy-server:setup
    pull_policy: never
    build:
      context: ..
      dockerfile: docker/Dockerfile
      target: server
      args:
        BASE_IMAGE: ${BASE_IMAGE:-node:26-bookworm-slim}
    user: '0:0'
    read_only: true
    cap_drop: [ALL]
    cap_add: [CHOWN, DAC_OVERRIDE]
    security_opt: ['no-new-privileges:true']
    network_mode: none
    healthcheck: { disable: true }
    tmpfs: [/data]
    volumes:
      - authority:/certs
      - n1-tls:/certs/n1
      - n2-tls:/certs/n2
      - n3-tls:/certs/n3
      - client-tls:/client
      - secrets:/secrets
    entrypoint:
      - sh
      - -ec
      - |
        seaworthy-server certs /certs n1 n2 n3
        cp /certs/ca.crt /client/
        umask 077
        [ -s /secrets/root-password ] || head -c 24 /dev/urandom | base64 >/secrets/root-password
        chown 10001:10001 /certs/n?/* /secrets/root-password

  n1: { <<: *node, volumes: ['n1-tls:/tls:ro'] }
  n2: { <<: *node, volumes: ['n2-tls:/tls:ro'] }
  n3: { <<: *node, volumes: ['n3-tls:/tls:ro'] }

  client:
    environment:
      SEAWORTHY_TLS_DIR: /tls
      SEAWORTHY_USER: ${SEAWORTHY_USER:-root}
      SEAWORTHY_PASSWORD: ${SEAWORTHY_PASSWORD:-}
    volumes: ['client-tls:/tls:ro']

  archiver:
    environment:
      SEAWORTHY_TLS_DIR: /tls
    depends_on:
      setup: { condition: service_completed_successfully }
    volumes: ['client-tls:/tls:ro', 'secrets:/secrets:ro']

volumes:
  authority:
  n1-tls:
  n2-tls:
  n3-tls:
  client-tls:
