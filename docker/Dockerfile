# The daemon seaworthy-server, and the same with tools for fault injection. From the root of the repository:
#
#   docker build -f docker/Dockerfile --target server -t seaworthy-server .
#
# Any image with Node.js 20.19 or later (of 22: 22.2) and glibc will do as a base. It needs npm too where the daemon was not bundled
# before, by `npx nx run kv-server:bundle`; a bundle that is there is taken as it is.
ARG BASE_IMAGE=node:24-bookworm-slim

FROM ${BASE_IMAGE} AS bundle
WORKDIR /repository
COPY . .
RUN if [ -f seaworthy-server.mjs ]; then mv seaworthy-server.mjs /; else \
      if [ ! -f packages/kv-server/bundle/seaworthy-server.mjs ]; then \
        npm ci --ignore-scripts && npm run page --workspaces --if-present && node packages/kv-server/bundle.mjs; \
      fi && mv packages/kv-server/bundle/seaworthy-server.mjs /; \
    fi

FROM ${BASE_IMAGE} AS server
ARG VERSION=0.1.0
ARG REVISION=unknown
LABEL org.opencontainers.image.title="seaworthy-server" \
      org.opencontainers.image.description="A linearizable, durable key-value server on Raft" \
      org.opencontainers.image.source="https://github.com/seaworthy-kv/seaworthy" \
      org.opencontainers.image.licenses="MIT" \
      org.opencontainers.image.version="${VERSION}" \
      org.opencontainers.image.revision="${REVISION}"
# The volume belongs to an unprivileged user.
RUN mkdir -p /data /opt/seaworthy && chown 10001:10001 /data
COPY --from=bundle /seaworthy-server.mjs /opt/seaworthy/
ENV NODE_ENV=production \
    SEAWORTHY_DATA_DIR=/data \
    SEAWORTHY_LISTEN_CLIENTS=0.0.0.0:7400 \
    SEAWORTHY_LISTEN_PEERS=0.0.0.0:7500
USER 10001:10001
WORKDIR /data
VOLUME /data
EXPOSE 7400 7500
STOPSIGNAL SIGTERM
# It asks at the port for health checks where there is one, and does not care who signed the certificate of this very container.
HEALTHCHECK --interval=5s --timeout=3s --start-period=20s --retries=3 \
  CMD ["node", "-e", "const { SEAWORTHY_LISTEN_HEALTH: health, SEAWORTHY_LISTEN_CLIENTS: clients, SEAWORTHY_TLS_DIR: tls } = process.env; process.env.NODE_TLS_REJECT_UNAUTHORIZED = '0'; process.env.NODE_NO_WARNINGS = '1'; fetch(`${health || !tls ? 'http' : 'https'}://127.0.0.1:${(health || clients).split(':').pop()}/readyz`).then(({ ok }) => process.exit(ok ? 0 : 1), () => process.exit(1))"]
# An init (docker run --init, compose's `init: true`) reaps and forwards signals; without one the daemon is process 1
# and handles SIGTERM itself.
ENTRYPOINT ["node", "/opt/seaworthy/seaworthy-server.mjs"]
CMD []

# What a chaos run uses: it cuts links with iptables, delays packets with tc or perl, and sets the clocks of native
# programs with libfaketime. Nothing is installed if the base image has it.
FROM server AS chaos
USER 0:0
RUN if ! command -v iptables >/dev/null || ! command -v tc >/dev/null || ! ls /usr/lib/*/faketime/libfaketime.so.1 >/dev/null 2>&1; then \
      apt-get update && \
      apt-get install -y --no-install-recommends iptables iproute2 libfaketime && \
      rm -rf /var/lib/apt/lists/*; \
    fi
USER 10001:10001
