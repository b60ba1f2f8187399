#!/usr/bin/env bash
# Gives the kubelet what it needs of cgroups and sysctls, so that nothing it does reaches beyond the container.
set -euo pipefail

fail() {
  echo "confine.sh: $1" >&2
  exit 1
}

[ -f /.dockerenv ] || fail 'expected to run in the container of tools:kubernetes'
if ls /sys/class/net | grep -q -E '^(eth|en|docker)'; then fail 'expected no network'; fi
# The root of the machine's cgroups has release_agent in v1, and lacks cgroup.type in v2.
if [ -e /sys/fs/cgroup/cgroup.controllers ]; then
  [ -e /sys/fs/cgroup/cgroup.type ] || fail 'expected a cgroup namespace of its own'
else
  [ ! -e /sys/fs/cgroup/memory/release_agent ] || fail 'expected a cgroup namespace of its own'
fi

mount --make-rshared /
awk '$3 == "cgroup" || $3 == "cgroup2" { print $2 }' /proc/mounts | xargs -n 1 mount -o remount,bind,rw

# In v2, only a cgroup without processes can hand controllers to its children. `docker exec` may add one meanwhile.
delegate_controllers() {
  xargs -r -n 1 </sys/fs/cgroup/cgroup.procs >/sys/fs/cgroup/node/cgroup.procs || true
  sed -E 's/([^ ]+)/+\1/g' /sys/fs/cgroup/cgroup.controllers >/sys/fs/cgroup/cgroup.subtree_control
}
if [ -e /sys/fs/cgroup/cgroup.controllers ]; then
  mkdir /sys/fs/cgroup/node
  attempts=0
  until delegate_controllers; do
    ((++attempts < 50)) || fail 'could not hand the controllers of cgroup v2 to the pods'
  done
fi

# Only the sysctls of the container's own network stay writable.
mount --bind /proc/sys /proc/sys
mount --bind /proc/sys/net /proc/sys/net
mount -o remount,bind,ro /proc/sys
# The kubelet would set these for the whole machine. It is shown plain files with the values that it wants.
for pair in vm/overcommit_memory=1 vm/panic_on_oom=0 kernel/panic=10 kernel/panic_on_oops=1 \
  kernel/keys/root_maxkeys=1000000 kernel/keys/root_maxbytes=25000000; do
  file=$(mktemp -p /run)
  echo "${pair#*=}" >"$file"
  chmod 644 "$file"
  mount --bind "$file" "/proc/sys/${pair%=*}"
done
# The kubelet opens the kernel's log.
ln -sf /dev/null /dev/kmsg
