import type { Subnet } from '../network/create-networks.ts';

const CHAIN = 'SEAWORTHY_EGRESS';
const TABLE = 'seaworthy';
/** `hashlimit` limits nothing here. It is used because no other iptables match records addresses with their ports. */
const RECORD =
  `-m hashlimit --hashlimit-name ${TABLE} --hashlimit-mode dstip,dstport --hashlimit-upto 1/sec ` +
  '--hashlimit-htable-size 64 --hashlimit-htable-max 256 --hashlimit-htable-expire 2000000000';
const VARIANT = `v4=iptables v6=ip6tables
iptables -w -S OUTPUT >/dev/null 2>&1 || v4=iptables-legacy v6=ip6tables-legacy`;
/** None of these packets opens a connection. A late reset is not tracked as a reply, and must not count as an attempt. */
const ANSWERS = ['-o lo', '-p tcp ! --syn', '-m conntrack --ctstate ESTABLISHED,RELATED --ctdir REPLY'];

/**
 * Returns a script that lets a network namespace open connections only to the containers in `subnets`. A gateway
 * belongs to the engine's machine, and so counts as outside. The script fails if the filter cannot be installed.
 */
export function egressScript(subnets: readonly Subnet[]): string {
  const filter = (tables: string, inside: readonly string[]): string => `
${tables}-restore -w --noflush <<RULES
*filter
:${CHAIN} - [0:0]
:${CHAIN}_DENY - [0:0]
${[...ANSWERS.map((match) => `${match} -j RETURN`), ...inside].map((rule) => `-A ${CHAIN} ${rule}`).join('\n')}
-A ${CHAIN} -j ${CHAIN}_DENY
-A ${CHAIN}_DENY -p tcp -j REJECT --reject-with tcp-reset
-A ${CHAIN}_DENY -j REJECT
-A OUTPUT -j ${CHAIN}
COMMIT
RULES
${tables} -w -I ${CHAIN}_DENY ${RECORD} || true`;
  const inside = [
    ...subnets.flatMap(({ cidr, gateway }) => [`-d ${gateway} -j ${CHAIN}_DENY`, `-d ${cidr} -j RETURN`]),
    // Nodes discover each other by multicast and broadcast, which the engine does not route.
    ...['224.0.0.0/4', '255.255.255.255'].map((group) => `-d ${group} -j RETURN`),
  ];
  return `set -e
${VARIANT}
${filter('$v4', inside)}
# Podman resolves the names of the services at the gateway.
for gateway in ${subnets.map(({ gateway }) => gateway).join(' ')}; do
  grep -qxF "nameserver $gateway" /etc/resolv.conf || continue
  for protocol in udp tcp; do $v4 -w -I ${CHAIN} -d $gateway -p $protocol --dport 53 -j RETURN; done
done
if grep -qsv ' lo$' /proc/net/if_inet6; then
${filter('$v6', ['-p ipv6-icmp -j DROP'])}
fi`;
}

/** A script that prints what {@link readBlocked} reads. */
export const LIST_BLOCKED = `${VARIANT}
$v4-save -c -t filter; $v6-save -c -t filter
cat /proc/net/ipt_hashlimit/${TABLE} /proc/net/ip6t_hashlimit/${TABLE}; true`;

export const NAME_SERVER = 'the name server';

/** The destinations that the filter has refused, each worded so that it fits into a sentence. */
export function readBlocked(listed: string, subnets: readonly Subnet[]): string[] {
  const destinations = [...listed.matchAll(/->(\S+):(\d+) /g)].map(([, address = '', port]) => {
    if (port === '53') return `${NAME_SERVER} ${address}`;
    const host = subnets.some(({ gateway }) => gateway === address) ? 'this computer' : address;
    return port === '0' ? host : `port ${port} of ${host}`;
  });
  if (destinations.length > 0) return [...new Set(destinations)].sort();
  // A kernel without `hashlimit` records no destinations, but still counts the refused packets.
  return new RegExp(`^\\[[1-9].* -A ${CHAIN}_DENY `, 'm').test(listed) ? ['an address'] : [];
}
