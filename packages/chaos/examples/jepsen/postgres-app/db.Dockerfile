ARG BASE_IMAGE=node:26-bookworm-slim
FROM $BASE_IMAGE
RUN apt-get update && apt-get install -y --no-install-recommends postgresql-15 && rm -rf /var/lib/apt/lists/*
USER postgres
ENV PATH=/usr/lib/postgresql/15/bin:$PATH PGDATA=/var/lib/postgresql/data
RUN initdb --no-sync && echo 'host all all samenet trust' >>$PGDATA/pg_hba.conf && \
    echo 'CREATE TABLE items (list text, item integer, PRIMARY KEY (list, item))' | postgres --single postgres
EXPOSE 5432
CMD ["postgres", "-h", "*"]
