#!/usr/bin/env bash
# Runs docker/seaworthy.service under a real systemd: `npx nx run tools:systemd`. The scenario is tools/scenarios/systemd/scenario.sh.
# Needs Docker, and Debian's mirrors to build the image. BASE_IMAGE chooses another Debian with Node.js.
#
# The container has no network, is not privileged, and sees only its own cgroups. Its systemd starts no unit but the journal, so
# nothing sets the machine's sysctls, modules, clock or devices.
set -euo pipefail
cd "$(dirname "$0")/../../.."
if [ -z "${BASE_IMAGE:-}" ] && docker image inspect seaworthy-base:bookworm >/dev/null 2>&1; then
  BASE_IMAGE=seaworthy-base:bookworm
fi
docker buildx version >/dev/null 2>&1 || export DOCKER_BUILDKIT=0
docker build -q -t seaworthy-systemd --build-arg "BASE_IMAGE=${BASE_IMAGE:-node:26-bookworm-slim}" tools/scenarios/systemd

# SYS_ADMIN is for the mounts of a unit's sandbox, NET_ADMIN for the network namespaces of two more nodes.
container=$(docker run -d --network none --cgroupns private --memory 2g \
  --cap-add SYS_ADMIN --cap-add NET_ADMIN --security-opt apparmor=unconfined --tmpfs /run --tmpfs /tmp \
  --add-host host-1:10.0.0.1 --add-host host-2:10.0.0.2 --add-host host-3:10.0.0.3 \
  -v "$PWD:/repository:ro" seaworthy-systemd)
trap 'docker rm -fv "$container" >/dev/null' EXIT
docker exec "$container" bash /repository/tools/scenarios/systemd/scenario.sh
