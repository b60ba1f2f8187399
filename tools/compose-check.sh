#!/usr/bin/env bash
# Starts the cluster of docker/docker-compose.yml as a user would, writes, takes a backup, kills each container in turn, and reads.
# Then restores the backup into the secure variant, and goes back to a revision in that cluster's archive.
# COMPOSE names another program than `docker compose` or `docker-compose`.
# The image is built from `git archive HEAD`, where nothing is installed, generated or bundled; uncommitted changes are not in it.
set -euo pipefail
cd "$(dirname "$0")/.."
export COMPOSE_PROJECT_NAME=seaworthy-check
# The caller's own archive must not receive this cluster's data.
unset COMPOSE_PROFILES "${!ARCHIVE_@}" "${!AWS_@}"
work=$(mktemp -d)
export COMPOSE_FILE=$work/clone/docker/docker-compose.yml
if [ -z "${COMPOSE:-}" ]; then
  if docker compose version >/dev/null 2>&1; then COMPOSE='docker compose'; else COMPOSE=docker-compose; fi
fi
compose() { $COMPOSE "$@"; }
await_healthy() {
  for _ in $(seq 120); do
    [ "$(docker ps --filter "label=com.docker.compose.project=$COMPOSE_PROJECT_NAME" --filter health=healthy -q | wc -l)" -eq 3 ] && return
    sleep 1
  done
  compose ps
  compose logs --tail 20
  exit 1
}
seaworthy() { node packages/client/dist/cli.js "$@"; }
trap 'compose down -v -t 1 --remove-orphans >/dev/null 2>&1; rm -rf "$work"' EXIT
mkdir "$work/clone"
git archive HEAD | tar -x -C "$work/clone"

if [ -z "${BASE_IMAGE:-}" ] && docker image inspect seaworthy-base:bookworm >/dev/null 2>&1; then
  export BASE_IMAGE=seaworthy-base:bookworm
fi
# The classic builder is there in every engine; BuildKit is not.
docker buildx version >/dev/null 2>&1 || export DOCKER_BUILDKIT=0 COMPOSE_DOCKER_CLI_BUILD=0
compose up -d --build
await_healthy

seaworthy status
seaworthy put greeting hello
# What a browser sends once a web page has pointed its host name at loopback.
[ "$(curl -s -o /dev/null -w '%{http_code}' -H 'Host: page.example.com' http://127.0.0.1:7400/v1/kv)" = 403 ]
# From outside of the containers' network, through one address. The exit code of doctor also depends on this machine's disk.
one=(--endpoints 127.0.0.1:7400 --timeout 30s)
findings=$(seaworthy "${one[@]}" doctor || true)
echo "$findings"
grep -q '3 of 3 voters run' <<<"$findings"
seaworthy "${one[@]}" backup "$work/backup"
seaworthy backup verify "$work/backup"
for node in n1 n2 n3; do
  seaworthy put "before-$node" there
  docker kill -s KILL "$(compose ps -q "$node")" >/dev/null
  [ "$(seaworthy get greeting)" = hello ]
  [ "$(seaworthy get "before-$node")" = there ]
  compose up -d "$node"
  for _ in $(seq 60); do
    [ "$(docker inspect -f '{{.State.Health.Status}}' "$(compose ps -q "$node")")" = healthy ] && break
    sleep 1
  done
done
echo 'every container was killed once; nothing was lost'

echo 'a long password' | seaworthy --timeout 60s user set admin --role root
seaworthy --timeout 60s access on
[ "$(SEAWORTHY_PASSWORD='a long password' seaworthy --timeout 60s --user admin get greeting)" = hello ]
echo 'access control was turned on'

# The backup's file is private, and its user is not that of the image.
compose down -v -t 1
COMPOSE_FILE+=:$work/clone/docker/docker-compose.secure.yml
compose run --rm -T -v "$work:/backups:ro" restore /backups/backup
export COMPOSE_PROFILES=archive
compose up -d
await_healthy
password=$(compose exec -T n1 cat /secrets/root-password)
[ "$(SEAWORTHY_PASSWORD=$password compose run --rm -T client --timeout 30s get greeting)" = hello ]
refusal=$(docker exec "$(compose ps -q n2)" seaworthy --json get greeting 2>&1 || true)
grep -q 'unauthenticated\|permission_denied' <<<"$refusal"
echo 'the backup was restored into the secure variant'

# In the archiver's container, the command has the cluster's address and authority, and sees the archive.
archiver=$(compose ps -q archiver)
in_archiver() { docker exec -e SEAWORTHY_USER=root -e "SEAWORTHY_PASSWORD=$password" "$archiver" "$@"; }
await_archived() {
  for _ in $(seq 60); do
    grep -q "$1" <<<"$(in_archiver seaworthy-server history /archive greeting 2>/dev/null)" && return
    sleep 0.5
  done
  compose logs --tail 20 archiver
  exit 1
}
await_archived hello
revision=$(in_archiver seaworthy --json put greeting wanted | node -p 'JSON.parse(fs.readFileSync(0)).revision')
in_archiver seaworthy put greeting mistake
await_archived mistake
compose kill
compose down
docker volume rm "$COMPOSE_PROJECT_NAME"_n{1,2,3}
compose run --rm -T restore /archive --to "$revision"
compose up -d
[ "$(SEAWORTHY_PASSWORD=$password compose run --rm -T client --timeout 60s get greeting)" = wanted ]
echo 'the archive was restored to the revision before a mistake'
