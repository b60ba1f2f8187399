# Node.js and a packet filter; the program of the register store is mounted.
ARG BASE_IMAGE=node:26-bookworm-slim
FROM ${BASE_IMAGE} AS deceiver
RUN mkdir /data && { command -v iptables || { apt-get update && apt-get install -y --no-install-recommends iptables; }; }
