# A durable cluster of three. From the root of the repository:
#
#   docker compose -f docker/docker-compose.yml up --build
#
# Clients connect to 127.0.0.1:7400 (n1), 7401 (n2) and 7402 (n3). BASE_IMAGE chooses another base than the official image of Node.js.
# TLS, users, backups, the archive and restore: docs/operating/deploy.md#docker-compose.

x-build: &build
  context: ..
  dockerfile: docker/Dockerfile
  target: server
  args:
    BASE_IMAGE: ${BASE_IMAGE:-node:26-bookworm-slim}

x-image: &image
  image: seaworthy-server
  # The image is built here. Compose would otherwise ask Docker Hub for this name first.
  pull_policy: never
  init: true
  read_only: true
  tmpfs: [/tmp]
  cap_drop: [ALL]
  security_opt: ['no-new-privileges:true']

x-node: &node
  <<: *image
  restart: unless-stopped
  # The daemon hands its leadership over and drains within 8 s.
  stop_grace_period: 10s
  environment:
    SEAWORTHY_CLUSTER: &cluster n1=n1:7500,n2=n2:7500,n3=n3:7500
    SEAWORTHY_SECRET_FILE: /secrets/secret
    # Clients need no login, because their ports are published on loopback only. The nodes cannot see that, so the list of
    # hosts makes them refuse the public host names under which a web page could reach those ports.
    SEAWORTHY_INSECURE: 'true'
    SEAWORTHY_ALLOWED_HOSTS: localhost
  depends_on:
    secret: { condition: service_completed_successfully }
  networks: [peers, clients]

# A variable without a value reaches a container only if it is set.
x-aws: &aws
  AWS_ACCESS_KEY_ID:
  AWS_SECRET_ACCESS_KEY:
  AWS_SESSION_TOKEN:
  AWS_REGION:
  AWS_ENDPOINT_URL:
  AWS_ENDPOINT_URL_S3:
  AWS_EC2_METADATA_DISABLED:

services:
  # Generates the secret with which the nodes authenticate each other, once. It also builds the image for them: the
  # containerd image store refuses concurrent builds of one tag.
  secret:
    <<: *image
    build: *build
    user: '0:0'
    cap_add: [CHOWN]
    entrypoint:
      - sh
      - -ec
      - |
        umask 077
        [ -s /secrets/secret ] || head -c 24 /dev/urandom | base64 >/secrets/secret
        chown 10001:10001 /secrets/secret
    healthcheck: { disable: true }
    tmpfs: [/data]
    network_mode: none
    volumes: ['secrets:/secrets']

  # A node's id is its host name.
  n1:
    { <<: *node, hostname: n1, volumes: ['n1:/data', 'secrets:/secrets:ro'], ports: ['127.0.0.1:7400:7400'] }
  n2:
    { <<: *node, hostname: n2, volumes: ['n2:/data', 'secrets:/secrets:ro'], ports: ['127.0.0.1:7401:7400'] }
  n3:
    { <<: *node, hostname: n3, volumes: ['n3:/data', 'secrets:/secrets:ro'], ports: ['127.0.0.1:7402:7400'] }

  # The command seaworthy: `docker-compose run --rm client status`.
  client:
    <<: *image
    build: *build
    profiles: [tools]
    entrypoint: [seaworthy]
    healthcheck: { disable: true }
    tmpfs: ['/tmp', '/data:mode=1777']
    environment:
      SEAWORTHY_ENDPOINTS: &endpoints n1:7400,n2:7400,n3:7400
    networks: [clients]

  # Stores every write in an archive. COMPOSE_PROFILES=archive turns it on. The archive is in the volume `archive`, in
  # the directory ARCHIVE_DIR of this machine, or at ARCHIVE_URL, which is s3://BUCKET/PREFIX.
  archiver:
    <<: *image
    profiles: [archive]
    restart: unless-stopped
    entrypoint:
      - sh
      - -ec
      - |
        case $$ARCHIVE_URL in
          '' | s3://*) ;;
          *) echo 'ARCHIVE_URL must begin with s3://. For a directory, set ARCHIVE_DIR instead.' >&2; exit 2 ;;
        esac
        # Only the secure variant mounts this file.
        if [ -z "$$SEAWORTHY_TOKEN" ] && [ -e /secrets/root-password ]; then
          SEAWORTHY_PASSWORD=$$(cat /secrets/root-password)
          export SEAWORTHY_USER=root SEAWORTHY_PASSWORD
        fi
        exec seaworthy backup "$${ARCHIVE_URL:-/archive}" --continuous \
          $${ARCHIVE_RETAIN:+"--retain=$$ARCHIVE_RETAIN"} $${ARCHIVE_KEY_FILE:+--key-file=/key}
    healthcheck: { disable: true }
    tmpfs: ['/data:mode=1777']
    environment:
      <<: *aws
      ARCHIVE_URL:
      ARCHIVE_RETAIN:
      ARCHIVE_KEY_FILE:
      SEAWORTHY_ENDPOINTS: *endpoints
      SEAWORTHY_TOKEN: ${ARCHIVE_TOKEN:-}
    depends_on:
      secret: { condition: service_completed_successfully }
    networks: [clients]
    volumes: ['${ARCHIVE_DIR:-archive}:/archive', &key '${ARCHIVE_KEY_FILE:-/dev/null}:/key:ro']

  # Fills the empty volume of n1 from a backup or an archive. Only their owner can read those, so this runs as root.
  restore:
    <<: *image
    build: *build
    profiles: [tools]
    user: '0:0'
    cap_add: [CHOWN, DAC_OVERRIDE]
    entrypoint:
      - sh
      - -c
      - seaworthy-server restore --node-id n1 --data-dir /data "$$@" && chown -R 10001:10001 /data
      - restore
    healthcheck: { disable: true }
    environment:
      <<: *aws
      SEAWORTHY_CLUSTER: *cluster
    # For an object store.
    networks: [clients]
    volumes: ['n1:/data', '${ARCHIVE_DIR:-archive}:/archive:ro', *key]

networks:
  # Without a way out.
  peers:
    internal: true
  clients:

volumes:
  n1:
  n2:
  n3:
  secrets:
  archive:
