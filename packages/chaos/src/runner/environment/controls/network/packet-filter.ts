import type { ShapedAddresses } from './link-shape.ts';
import { needsQueue } from './link-shape.ts';

/** The UDP port to which probes are sent. Nothing listens there: the packet filter counts them. */
export const PROBE_PORT = 17_499;
/** The netfilter queue of the delay line. */
export const QUEUE_NUMBER = 17_499;

const IN = 'SEAWORTHY_INPUT';
const OUT = 'SEAWORTHY_OUTPUT';
const SHAPE = 'SEAWORTHY_SHAPE';
const RULES_IN = `${IN}_RULES`;
const RULES_OUT = `${OUT}_RULES`;
const PROBE = `-p udp --dport ${PROBE_PORT}`;
/** Neighbour discovery is to IPv6 what ARP is to IPv4; dropping it would turn a one-way cut into a two-way cut. */
const NEIGHBOUR_DISCOVERY = [135, 136].map((type) => `-p ipv6-icmp --icmpv6-type ${type} -j RETURN`);

/** Another node, as the packet filter of a node sees it. */
export interface FilteredPeer {
  readonly addresses: readonly string[];
  /** Whether what it sends to this node is lost. */
  readonly isCut: boolean;
  /**
   * Set while the link to the peer is cut but the peer has no filter of its own yet. This node then blocks the traffic,
   * so that the cut holds from the moment the peer starts.
   */
  readonly isBlocked?: boolean;
}

/** Rules in the syntax of `iptables`, without the chain. The input rules see only packets that come from no node. */
export interface ExtraRules {
  readonly input: readonly string[];
  readonly output: readonly string[];
}

export interface RuleCount {
  readonly source: string;
  /** Set for a rule that matches only this port. */
  readonly port?: number;
  /** `node`: the rule for the nodes' own packets. `loss`: the rule that drops packets at random. */
  readonly kind: 'node' | 'probe' | 'loss';
  readonly drops: boolean;
  readonly packets: number;
  /** Headers included. */
  readonly bytes: number;
}

/**
 * Shell functions for the session of a node. `$v4` and `$v6` name the variant of iptables that works there.
 * `unhook` removes the runner's chains and nothing else.
 */
export const FILTER_FUNCTIONS = `
hook() { $1 -w -t $2 -C $3 -j $4 2>/dev/null || $1 -w -t $2 $5 $3 -j $4; }
unchain() { $1 -w -t $2 -D $3 -j $4; $1 -w -t $2 -F $4 && $1 -w -t $2 -X $4; }
unhook() {
  for tables in $v4 $v6; do unchain $tables filter INPUT ${IN}; unchain $tables filter OUTPUT ${OUT}; done
  unchain $v4 mangle INPUT ${SHAPE}
  unchain $v4 filter INPUT ${RULES_IN}; unchain $v4 filter OUTPUT ${RULES_OUT}
}
v4=iptables v6=ip6tables
iptables -w -S INPUT >/dev/null 2>&1 || ! command -v iptables-legacy >/dev/null || v4=iptables-legacy v6=ip6tables-legacy`;

export const SAVE_CUTS = { 4: '$v4-save -c -t filter', 6: '$v6-save -c -t filter' } as const;
export const SAVE_SHAPES = '$v4-save -c -t mangle';

/**
 * A script that drops or passes the packets from each peer, and restarts their counters at 0. Each table changes in one
 * transaction.
 */
export function cutScript(
  family: 4 | 6,
  peers: readonly FilteredPeer[],
  sparedPorts: readonly number[],
  extra: ExtraRules = { input: [], output: [] },
): string {
  // The probes, and the ICMP errors that these cause, must not reach the rule that counts.
  const matches = family === 4 ? [`${PROBE} `, '-p icmp ', ''] : ['-p ipv6-icmp ', ''];
  const input = [
    ...spare(sparedPorts),
    ...(family === 6 ? NEIGHBOUR_DISCOVERY : []),
    ...peers.flatMap(({ addresses, isCut }) =>
      addresses.flatMap((address) =>
        matches.map((match) => `-s ${address} ${match}-j ${isCut ? 'DROP' : 'RETURN'}`),
      ),
    ),
    ...extra.input,
  ];
  const blocked = peers.flatMap(({ addresses, isBlocked }) => (isBlocked === true ? addresses : []));
  const output = [...blocked.map((address) => `-d ${address} -j DROP`), ...extra.output];
  const tables = `$v${family}`;
  return [
    restore(tables, 'filter', { [IN]: input, [OUT]: output }),
    `hook ${tables} filter INPUT ${IN} -I`,
    ...(output.length === 0 ? [] : [`hook ${tables} filter OUTPUT ${OUT} -I`]),
  ].join('\n');
}

/**
 * A script that counts the packets from each peer and drops a fraction of them. If `queues` is set, it passes the rest
 * to the delay line. The script acts at the receiver, since a sender's kernel would report the drop to the program.
 * `--queue-bypass` lets packets pass while no delay line is running.
 */
export function shapeScript(
  peers: readonly ShapedAddresses[],
  sparedPorts: readonly number[],
  queues: boolean,
): string {
  const rules = peers.flatMap(({ addresses, port, shape }) => {
    const targets = [
      '',
      ...(shape.loss > 0
        ? [` -m statistic --mode random --probability ${shape.loss.toFixed(9)} -j DROP`]
        : []),
      ...(queues && needsQueue(shape) ? [` -j NFQUEUE --queue-num ${QUEUE_NUMBER} --queue-bypass`] : []),
      ...(port === undefined ? [] : [' -j RETURN']),
    ];
    const matches = addresses.flatMap((address) => portMatches(port).map((match) => `-s ${address}${match}`));
    return matches.flatMap((match) => targets.map((target) => `${match}${target}`));
  });
  const spared = [
    ...spare(sparedPorts),
    `${PROBE} -j RETURN`,
    '-p icmp --icmp-type port-unreachable -j RETURN',
  ];
  // This chain is hooked in last, because a packet that returns from the queue skips all later rules.
  return `${restore('$v4', 'mangle', { [SHAPE]: [...spared, ...rules] })}\nhook $v4 mangle INPUT ${SHAPE} -A`;
}

/** A script that replaces the rules of `PacketRules`, and counts their packets from 0. */
export function rulesScript(
  input: readonly string[],
  output: readonly string[],
  sparedPorts: readonly number[],
): string {
  // Unlike elsewhere, loopback traffic is not spared here, because Docker's name server answers on loopback.
  const spared = sparedPorts
    .flatMap((port) => portMatches(port, ['tcp']))
    .map((match) => `${match} -j RETURN`);
  return [
    restore('$v4', 'filter', { [RULES_IN]: [...spared, ...input], [RULES_OUT]: [...spared, ...output] }),
    ...(input.length === 0 ? [] : [`hook $v4 filter INPUT ${RULES_IN} -I`]),
    ...(output.length === 0 ? [] : [`hook $v4 filter OUTPUT ${RULES_OUT} -I`]),
  ].join('\n');
}

/** The packet count of each rule that {@link rulesScript} was given, with the input rules first. */
export function readRuleCounts(saved: string): number[] {
  return [RULES_IN, RULES_OUT].flatMap((chain) =>
    [...saved.matchAll(new RegExp(`^\\[(\\d+):\\d+\\] -A ${chain} (?!.*-j RETURN)`, 'gm'))].map(
      ([, packets]) => Number(packets),
    ),
  );
}

/**
 * The iptables matches for packets that have this port at either end, each with a leading space. Without a port, the
 * result matches every packet.
 */
export function portMatches(
  port: number | undefined,
  protocols: readonly string[] = ['tcp', 'udp'],
): string[] {
  if (port === undefined) return [''];
  return protocols.flatMap((protocol) => ['sport', 'dport'].map((end) => ` -p ${protocol} --${end} ${port}`));
}

/** The counters of the runner's rules for peers. `saved`: the output of `iptables-save -c`. */
export function readCounters(saved: string): RuleCount[] {
  const pattern = /^\[(\d+):(\d+)\] -A SEAWORTHY_[A-Z]+ -s ([\da-f.:]+)\/(?:32|128)(.*)$/gm;
  return [...saved.matchAll(pattern)].flatMap(
    ([, packets, bytes, source = '', rest = '']): RuleCount | RuleCount[] => {
      const counts = {
        source,
        drops: rest.includes('-j DROP'),
        packets: Number(packets),
        bytes: Number(bytes),
      };
      if (rest.includes(`--dport ${PROBE_PORT} `)) return { ...counts, kind: 'probe' };
      const [, port, rule = ''] = /^(?: -p \w+ -m \w+ --[sd]port (\d+))? ?(.*)$/.exec(rest) ?? [];
      // The rule that follows the rules for a port sees packets that were already counted.
      const kind = port !== undefined && rule === '-j RETURN' ? undefined : kindOf(rule);
      return kind === undefined ? [] : { ...counts, kind, ...(port !== undefined && { port: Number(port) }) };
    },
  );
}

function kindOf(rule: string): RuleCount['kind'] | undefined {
  if (/^(-j \w+)?$/.test(rule)) return 'node';
  return rule.startsWith('-m statistic') ? 'loss' : undefined;
}

function spare(ports: readonly number[]): string[] {
  const ends = ports.flatMap((port) => [`--sport ${port}`, `--dport ${port}`]);
  return ['-i lo -j RETURN', ...ends.map((end) => `-p tcp ${end} -j RETURN`)];
}

function restore(tables: string, table: string, chains: Readonly<Record<string, readonly string[]>>): string {
  return [
    `${tables}-restore -w --noflush <<'RULES'`,
    `*${table}`,
    ...Object.keys(chains).map((chain) => `:${chain} - [0:0]`),
    ...Object.entries(chains).flatMap(([chain, rules]) => rules.map((rule) => `-A ${chain} ${rule}`)),
    'COMMIT',
    'RULES',
  ].join('\n');
}
