ARG BASE_IMAGE=node:26-bookworm-slim

FROM $BASE_IMAGE AS redis
RUN apt-get update && apt-get install -y --no-install-recommends redis-server && rm -rf /var/lib/apt/lists/*
USER redis
WORKDIR /var/lib/redis
EXPOSE 6379
CMD ["redis-server", "--protected-mode", "no", "--appendonly", "yes", "--appendfsync", "always"]

FROM $BASE_IMAGE AS postgres
RUN apt-get update && apt-get install -y --no-install-recommends postgresql-15 && rm -rf /var/lib/apt/lists/*
USER postgres
ENV PATH=/usr/lib/postgresql/15/bin:$PATH PGDATA=/var/lib/postgresql/data
COPY shared/schema.sql /
RUN initdb --no-sync && echo 'host all all samenet trust' >>$PGDATA/pg_hba.conf && postgres --single postgres </schema.sql
EXPOSE 5432
STOPSIGNAL SIGINT
# The session of a client that has vanished must not keep its row locks.
CMD ["postgres", "-h", "*", "-c", "idle_in_transaction_session_timeout=10s"]

FROM $BASE_IMAGE AS app
WORKDIR /app
ARG PACKAGES
RUN npm install --ignore-scripts --no-audit --no-fund $PACKAGES
COPY . .
USER nobody
