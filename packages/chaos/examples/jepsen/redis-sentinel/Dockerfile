ARG BASE_IMAGE=node:26-bookworm-slim
FROM $BASE_IMAGE
RUN apt-get update && apt-get install -y --no-install-recommends redis-server && rm -rf /var/lib/apt/lists/*
WORKDIR /data
# Redis and Sentinel record a failover in their configuration, so a restart must keep that file.
ENTRYPOINT ["sh", "-c", "[ -e redis.conf ] || echo \"$CONFIG\" >redis.conf; exec redis-server /data/redis.conf \"$@\"", "sh"]
