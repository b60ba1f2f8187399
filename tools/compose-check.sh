#!/usr/bin/env bash
# Starts the cluster of docker/docker-compose.yml as a user would, writes, takes a backup, kills each container in turn, and reads.
# The image is built from `git archive HEAD`, where nothing is installed, generated or bundled; uncommitted changes are not in it.
set -euo pipefail
cd "$(dirname "$0")/.."
export COMPOSE_PROJECT_NAME=seaworthy-check
work=$(mktemp -d)
compose() {
  local file=$work/clone/docker/docker-compose.yml
  if docker compose version >/dev/null 2>&1; then docker compose -f "$file" "$@"; else docker-compose -f "$file" "$@"; fi
}
seaworthy() { node packages/client/dist/cli.js "$@"; }
trap 'compose down -v --remove-orphans >/dev/null 2>&1; rm -rf "$work"' EXIT
mkdir "$work/clone"
git archive HEAD | tar -x -C "$work/clone"

if [ -z "${BASE_IMAGE:-}" ] && docker image inspect seaworthy-base:bookworm >/dev/null 2>&1; then
  export BASE_IMAGE=seaworthy-base:bookworm
fi
# The classic builder is there in every engine; BuildKit is not.
docker buildx version >/dev/null 2>&1 || export DOCKER_BUILDKIT=0 COMPOSE_DOCKER_CLI_BUILD=0
compose up -d --build

for _ in $(seq 60); do
  healthy=$(docker ps --filter "label=com.docker.compose.project=$COMPOSE_PROJECT_NAME" --filter health=healthy -q | wc -l)
  [ "$healthy" -eq 3 ] && break
  sleep 1
done
[ "$healthy" -eq 3 ] || { compose ps; compose logs --tail 20; exit 1; }

seaworthy status
seaworthy put greeting hello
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
