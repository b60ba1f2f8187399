#!/usr/bin/env bash
# Process 1 of the container of tools/scenarios/systemd/check.sh.
set -euo pipefail
[ ! -e /sys/fs/cgroup/systemd/release_agent ] || { echo 'expected a cgroup namespace of its own'; exit 1; }
for group in $(awk '$3 == "cgroup" || $3 == "cgroup2" { print $2 }' /proc/mounts); do mount -o remount,bind,rw "$group"; done
# systemd mounts credentials in a child process, and does not make mounts shared by itself in a container.
mount --make-rshared /
exec /lib/systemd/systemd --unit=multi-user.target
