#!/usr/bin/env bash
# Runs in the container of tools/scenarios/systemd/check.sh. Node n1 is set up by the commands of docs/operating/deploy.md#systemd, as written;
# n2 and n3 are copies of its unit in network namespaces.
set -Eeuo pipefail
[ "${container:-}" = docker ] || { echo 'only for the container of tools/scenarios/systemd/check.sh'; exit 1; }
trap 'echo "failed in line $LINENO"; journalctl -n 40 --no-pager' ERR
mkdir /root/work && cd /root/work
ln -s /repository/docker /repository/packages .

# The shell block number $2 (default: the first) under the heading $1.
block() {
  awk -v title="### $1" -v wanted="${2:-1}" '/^###? / { inside = ($0 == title) } /^```$/ { code = 0 }
    code && count == wanted; inside && /^```sh$/ { code = 1; count++ }' /repository/docs/operating/deploy.md
}
await() {
  for _ in $(seq 600); do "$@" >/dev/null 2>&1 && return; sleep 0.2; done
  echo "waited in vain for: $*"
  return 1
}
property() { systemctl show --value -p "$1" seaworthy; }
is() { [ "$(property "$1")" = "$2" ]; }
logged() { [ "$(journalctl -u seaworthy --no-pager | grep -c -- "$1")" -gt 0 ]; }
ready() { exec 3<>"/dev/tcp/$1/${2:-7480}" && printf 'GET /readyz HTTP/1.0\r\nHost: localhost\r\n\r\n' >&3 && grep -q ' 200 ' <&3; }
all_ready() { for host in host-1 host-2 host-3; do await ready $host; done; }
say() { echo "== $SECONDS s: $1"; }

await systemctl is-active multi-user.target
eval "$(block Install)"

say 'a single node without options'
systemctl start seaworthy
await ready 127.0.0.1 7400
systemctl stop seaworthy
is Result success
rm -r /var/lib/private/seaworthy

say 'three nodes, with secrets that only root can read'
ip link add switch type bridge && ip addr add 10.0.0.1/24 dev switch && ip link set switch up
eval "$(block 'Make the secrets')"
eval "$(block 'Start a cluster')"
for n in 2 3; do
  ip netns add n$n
  ip link add to-n$n master switch up type veth peer name eth0 netns n$n
  ip -n n$n addr add 10.0.0.$n/24 dev eth0 && ip -n n$n link set eth0 up && ip -n n$n link set lo up
  {
    cat docker/seaworthy.service docker/systemd/*.conf
    echo "NetworkNamespacePath=/run/netns/n$n"
  } | sed -E "s#(/var/lib/|Directory=|/etc/)seaworthy(\$|\.env)#\1n$n\2#; s#/etc/seaworthy/tls#$PWD/secrets/n$n#" >/etc/systemd/system/n$n.service
  sed "s/NODE_ID=n1/NODE_ID=n$n/" /etc/seaworthy.env >/etc/n$n.env
done
systemctl start n2 n3
all_ready
eval "$(block 'Use it')"
[ "$(SEAWORTHY_USER='' seaworthy get greeting 2>&1 || true)" != hello ]

say 'reload reopens the audit log'
printf '%s\n' SEAWORTHY_AUDIT_LOG=/var/log/seaworthy/audit.log SEAWORTHY_MAX_LOG_MEMORY_BYTES=1048576 >>/etc/seaworthy.env
systemctl restart seaworthy
await ready host-1
pid=$(property MainPID)
mv /var/log/seaworthy/audit.log{,.1}
systemctl reload seaworthy
await test -e /var/log/seaworthy/audit.log
is MainPID "$pid"

say 'a killed node returns, also if it is reloaded while it starts'
kill -KILL "$pid"
await is NRestarts 1
await is SubState running
systemctl reload seaworthy
await ready host-1

say 'a running node that reads damaged data repairs itself'
seaworthy member move-leader n1
systemctl stop n3
printf 'the value to damage' | seaworthy put damaged -
for key in 1 2 3 4 5 6; do head -c 300000 /dev/zero | tr '\0' x | seaworthy put "filler-$key" -; done
segment=$(grep -l 'the value to damage' /var/lib/seaworthy/wal/*.wal)
offset=$(grep -abo 'the value to damage' "$segment" | cut -d: -f1)
printf X | dd of="$segment" bs=1 seek="$offset" conv=notrunc status=none
systemctl start n3
await logged 'status=75'
all_ready
logged log_damaged
[ "$(seaworthy --endpoints host-1:7400 get damaged)" = 'the value to damage' ]

for pair in 64:SEAWORTHY_SYNC=sometimes 65:SEAWORTHY_CLUSTER_ID=another; do
  say "exit code ${pair%:*} waits for an operator"
  echo "${pair#*:}" >>/etc/seaworthy.env
  systemctl restart seaworthy
  await is ActiveState failed
  is ExecMainStatus "${pair%:*}"
  sed -i '$d' /etc/seaworthy.env
done

say 'recover, as root'
systemctl stop n2 n3
rm -r /var/lib/private/n{2,3}
seaworthy-server recover /var/lib/seaworthy --yes >/dev/null
eval "$(block 'Work on the data directory')"
systemctl start seaworthy
await ready host-1
[ "$(seaworthy get damaged)" = 'the value to damage' ]

say 'restore'
seaworthy put greeting 'after the backup'
eval "$(block 'Restore a backup')"
eval "$(block 'Restore a backup' 2)"
systemctl start n2 n3
all_ready
[ "$(seaworthy get greeting)" = hello ]

say 'a removed node stays stopped'
seaworthy member remove n1
await is ActiveState inactive
is Result success
say 'the unit works'
