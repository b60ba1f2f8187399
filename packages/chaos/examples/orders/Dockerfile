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
RUN initdb --no-sync && echo 'host all all samenet trust' >>$PGDATA/pg_hba.conf && \
    echo 'CREATE TABLE charges (id text PRIMARY KEY, order_id integer)' | postgres --single postgres
EXPOSE 5432
STOPSIGNAL SIGINT
CMD ["postgres", "-h", "*"]

FROM $BASE_IMAGE AS app
WORKDIR /app
RUN npm install bullmq@6.9.0 ioredis@5 pg@8.23.1
COPY app .
USER nobody
