version: '2.4'
services:
  store:
    image: ${SEAWORTHY_BASE_IMAGE:-node:26-bookworm-slim}
    command: [perl, /app/store.pl]
    expose: [8080]
    volumes: ['./app:/app:ro']
  prepare:
    image: ${SEAWORTHY_BASE_IMAGE:-node:26-bookworm-slim}
    command: [perl, /app/prepare.pl]
    volumes: ['./app:/app:ro']
