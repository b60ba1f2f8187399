#!/usr/bin/env bash
# usage: engine-commands.sh containerd|desktop|dev-container|podman [STEP...]
# Within with-engine.sh, runs the README's commands that use an engine. The steps are chaos and compose.
set -euo pipefail
imitation=$1
shift
[ $# -gt 0 ] || set -- chaos compose
case $imitation in
  desktop | dev-container) view=(bash tools/platforms/socket-only.sh "$imitation") ;;
  *) view=() ;;
esac

fail() {
  echo "FAILED: $1" >&2
  exit 1
}

inventory() {
  {
    docker ps -aq
    docker network ls -q
    docker volume ls -q
    docker image ls --format '{{.Repository}}:{{.Tag}}' | grep -v -e :cache- -e '<none>'
  } | sort
}

step_chaos() {
  local expected before log=/run/chaos.log
  case $imitation in
    podman) expected='containers of Podman' ;;
    dev-container) expected='local: .*cannot be reached' ;;
    *) expected='containers of Docker' ;;
  esac
  before=$(inventory)
  NX_DAEMON=false timeout 600 "${view[@]}" npx nx run chaos:test --exclude-task-dependencies \
    --nodes 3 --rate 30 --time-limit 30 --interval 2 --seed 1 2>&1 | tee $log
  grep -q "Environment: .*$expected" $log || fail "expected the environment $expected"
  [ -z "$(comm -13 <(echo "$before") <(inventory))" ] || fail 'the run has left something on the engine'
  echo "ok chaos: $(sed -n 's/^Faults: *//p' $log)"
}

compose() { timeout 900 "${view[@]}" docker compose "$@"; }

step_compose() {
  # No registry can be reached, so the base image brings npm's cache along.
  BASE_IMAGE=seaworthy-base:npm-$(sha256sum package-lock.json | cut -c -12)
  export BASE_IMAGE COMPOSE_FILE=docker/docker-compose.yml
  [ "$imitation" != podman ] || export DOCKER_BUILDKIT=0
  docker image inspect "$BASE_IMAGE" >/dev/null 2>&1 || docker build -q -t "$BASE_IMAGE" -f - /npm-cache <<END
FROM seaworthy-base:bookworm
COPY . /root/.npm/_cacache
ENV npm_config_offline=true npm_config_registry=$(npm config get registry)
END
  compose down --volumes
  docker image rm -f seaworthy-server seaworthy-server:setup >/dev/null 2>&1 || true
  # An image that took the checkout's bundle would not start.
  local launcher=packages/kv-server/bundle/image/launch.cjs
  mv $launcher /run/launcher
  echo 'throw new Error("an outdated bundle");' >$launcher
  compose up -d
  mv /run/launcher $launcher

  compose run --rm -T client --timeout 60s put greeting hello
  local index address
  for index in 0 1 2; do
    address=127.0.0.1:$((7400 + index))
    [ "$(compose port n$((index + 1)) 7400)" = $address ] || fail "expected n$((index + 1)) at $address"
    [ "$(npx seaworthy --endpoints $address --timeout 60s get greeting)" = hello ] || fail "no value at $address"
  done

  COMPOSE_FILE+=:docker/docker-compose.secure.yml
  compose up -d --build
  SEAWORTHY_PASSWORD=$(compose exec -T n1 cat /secrets/root-password)
  export SEAWORTHY_PASSWORD
  [ "$(compose run --rm -T client --timeout 60s get greeting)" = hello ] || fail 'no value in the secure variant'
  compose down --volumes --timeout 1
  unset SEAWORTHY_PASSWORD DOCKER_BUILDKIT
  echo 'ok compose: three nodes on their ports, then with TLS'
}

for step; do "step_$step"; done
