# The daemon seaworthy-server with the command seaworthy, and the same with tools for fault injection.
# From the root of the repository:
#
#   docker build -f docker/Dockerfile --target server -t seaworthy-server .
#
# Any image with Node.js 26.9 or later and glibc will do as a base. The daemon is built from the sources,
# which needs npm and its registry. Neither is needed with the result of `npx nx run kv-server:bundle` as the context:
#
#   docker build --target server -t seaworthy-server packages/kv-server/bundle
ARG BASE_IMAGE=node:26-bookworm-slim

FROM ${BASE_IMAGE} AS bundle
WORKDIR /repository
COPY . .
# The context is the repository, or its folder of bundles. One without seaworthy.mjs gives an image without that command.
RUN set -e; \
    if [ -f packages/kv-server/bundle.mjs ]; then \
      npm ci --ignore-scripts --no-audit; \
      npm run page --workspaces --if-present; node packages/kv-server/bundle.mjs; \
      rm -rf node_modules; \
      cd packages/kv-server/bundle; \
    fi; \
    node image/assemble.mjs /image

FROM ${BASE_IMAGE} AS server
ARG VERSION=0.7.0
ARG REVISION=unknown
# The address of the repository; see docs/internals/development.md#publishing.
ARG SOURCE=""
LABEL org.opencontainers.image.title="seaworthy-server" \
      org.opencontainers.image.description="A linearizable, durable key-value server on Raft" \
      org.opencontainers.image.source="${SOURCE}" \
      org.opencontainers.image.licenses="MIT" \
      org.opencontainers.image.version="${VERSION}" \
      org.opencontainers.image.revision="${REVISION}"
# A new volume takes the owner of the directory on which it is mounted, so these belong to the unprivileged user.
RUN mkdir -p /data /archive /opt/seaworthy && chown 10001:10001 /data /archive
COPY --from=bundle /image/opt/ /opt/seaworthy/
COPY --from=bundle /image/bin/ /usr/local/bin/
# The server refuses to open these ports until its options protect them, or say --insecure.
# /dev/shm can be written to even where the root file system cannot. [::] takes IPv4 too, also on a kernel without IPv6.
ENV NODE_ENV=production \
    SEAWORTHY_DATA_DIR=/data \
    SEAWORTHY_HEALTH_SOCKET=/dev/shm/seaworthy.sock \
    SEAWORTHY_LISTEN_CLIENTS=[::]:7400 \
    SEAWORTHY_LISTEN_PEERS=[::]:7500
USER 10001:10001
WORKDIR /data
VOLUME /data
EXPOSE 7400 7500
STOPSIGNAL SIGTERM
HEALTHCHECK --interval=5s --timeout=3s --start-period=20s --retries=3 CMD ["/usr/local/bin/seaworthy-health"]
# An init (docker run --init, compose's `init: true`) reaps and forwards signals; without one the daemon is process 1
# and handles SIGTERM itself.
ENTRYPOINT ["node", "/usr/local/bin/seaworthy-server"]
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
