# The tools that confine, cut and shape a service's network, for the container that holds its network namespace.
ARG BASE_IMAGE=debian:bookworm-slim

FROM ${BASE_IMAGE} AS network-helper
USER 0:0
RUN if ! command -v iptables >/dev/null || ! command -v ip >/dev/null; then \
      apt-get update && \
      apt-get install -y --no-install-recommends iptables iproute2 && \
      rm -rf /var/lib/apt/lists/*; \
    fi
