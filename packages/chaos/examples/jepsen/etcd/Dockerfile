ARG BASE_IMAGE=node:26-bookworm-slim
FROM $BASE_IMAGE
RUN apt-get update && apt-get install -y --no-install-recommends etcd-server && rm -rf /var/lib/apt/lists/*
EXPOSE 2379 2380
ENTRYPOINT ["etcd"]
