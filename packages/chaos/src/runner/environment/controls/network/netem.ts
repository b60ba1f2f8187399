import type { CombinedShape, ShapedAddresses } from './link-shape.ts';
import { PROBE_PORT } from './packet-filter.ts';

/** The handle by which the runner recognizes its own root qdisc. */
const ROOT = '5ea';
/** The class of the n-th link is `5ea:(FIRST + n)`, and its queue has the handle `(FIRST + n):`. */
const FIRST = 0x1000;
const UNLIMITED_BITS_PER_SECOND = 100e9;
const MAX_PACKETS = 4096;
const PACKET_BITS = 1500 * 8;

/** `tc qdisc add` fails on a device whose root qdisc somebody has configured, so a user's qdisc is never replaced. */
export const NETEM_FUNCTIONS = `
shaped_devices() { tc qdisc show | sed -n 's/^qdisc htb ${ROOT}: dev \\([^ ]*\\) root.*/\\1/p'; }
unshape() { for device in $(shaped_devices); do tc qdisc del dev $device root; done; }
devices_towards() { for to; do ip -o route get $to 2>/dev/null || :; done | sed -n 's/.* dev \\([^ ]*\\).*/\\1/p' | sort -u; }
shape_device() {
  mtu=$(ip -o link show dev $device | sed 's/.* mtu \\([0-9]*\\).*/\\1/')
  if tc qdisc show dev $device | grep -q '^qdisc htb ${ROOT}:'; then return; fi
  tc qdisc add dev $device root handle ${ROOT}: htb direct_qlen 1000
  for match in "$@"; do tc filter add dev $device parent ${ROOT}: protocol ip prio 1 u32 $match flowid ${ROOT}:; done
}`;

export const SHOW_NETEM =
  'for device in $(shaped_devices); do tc -s qdisc show dev $device; tc -s class show dev $device; done';

export interface NetemCount {
  readonly sent: number;
  readonly dropped: number;
  readonly overlimits: number;
}

/**
 * A script that replaces the shaping of a node's outgoing traffic. On each device that leads to a peer, the link gets
 * an htb class that limits its rate, with a netem qdisc that adds its delay. Packets that no filter assigns to a class
 * pass through htb unshaped.
 *
 * The kernel needs `sch_netem`, `sch_htb` and `cls_u32`. With netem, jitter spans at most 4.3 s. The first 1,600 bytes
 * after a link has been idle pass without waiting, so a limit on the rate has an effect only on a busy link.
 */
export function netemScript(links: readonly ShapedAddresses[], sparedPorts: readonly number[]): string {
  const spared = [
    `match ip protocol 17 0xff match ip dport ${PROBE_PORT} 0xffff`,
    ...sparedPorts.flatMap((port) =>
      ['sport', 'dport'].map((end) => `match ip protocol 6 0xff match ip ${end} ${port} 0xffff`),
    ),
  ];
  const commands = links.flatMap(({ addresses, port, shape }, index) => {
    const rate = shape.bitsPerSecond || UNLIMITED_BITS_PER_SECOND;
    const burst = Math.max(1600, Math.min(1e6, Math.round(rate / 800)));
    const id = handleOf(index);
    const ports =
      port === undefined ? [''] : ['sport', 'dport'].map((end) => ` match ip ${end} ${port} 0xffff`);
    const matches = addresses.flatMap((address) =>
      ports.map((match) => `match ip dst ${address}/32${match}`),
    );
    return [
      `for device in $(devices_towards ${addresses.join(' ')}); do`,
      `shape_device ${spared.map((match) => `'${match}'`).join(' ')}`,
      `tc class add dev $device parent ${ROOT}: classid ${ROOT}:${id} htb rate ${rate}bit burst ${burst} cburst ${burst} quantum 1514`,
      `tc qdisc add dev $device parent ${ROOT}:${id} handle ${id}: ${queueOf(shape, rate)}`,
      ...matches.map(
        (match) =>
          `tc filter add dev $device parent ${ROOT}: protocol ip prio 2 u32 ${match} flowid ${ROOT}:${id}`,
      ),
      'done',
    ];
  });
  return ['unshape', ...commands].join('\n');
}

/** The packets of the n-th link of {@link netemScript}, on all devices. `shown`: the output of {@link SHOW_NETEM}. */
export function readNetem(shown: string, index: number): NetemCount {
  const statistics = (head: string): number[] => {
    const pattern = `^${head} .*\\n Sent \\d+ bytes (\\d+) pkt \\(dropped (\\d+), overlimits (\\d+)`;
    const devices = [...shown.matchAll(new RegExp(pattern, 'gm'))];
    return [1, 2, 3].map((group) => devices.reduce((sum, counts) => sum + Number(counts[group]), 0));
  };
  const [sent = 0, dropped = 0] = statistics(`qdisc \\w+ ${handleOf(index)}:`);
  const [, , overlimits = 0] = statistics(`class htb ${ROOT}:${handleOf(index)}`);
  return { sent, dropped, overlimits };
}

/** A qdisc that is large enough for the packets in flight, plus one second of backlog. */
function queueOf({ delayMs, jitterMs }: CombinedShape, rate: number): string {
  if (delayMs + jitterMs === 0) {
    // A byte queue is used here, because netem's limit counts packets whatever their size. The queue must hold two full
    // frames for TCP to make progress.
    const [second, frames] = [Math.round(rate / 8), '2 * (mtu + 14)'];
    return `bfifo limit $((${second} > ${frames} ? ${second} : ${frames}))`;
  }
  const packets = Math.ceil((rate / PACKET_BITS) * (1 + (delayMs + jitterMs) / 1000));
  const limit = Math.min(MAX_PACKETS, Math.max(32, packets));
  return `netem limit ${limit} delay ${microseconds(delayMs)} ${microseconds(jitterMs)}`;
}

const handleOf = (index: number): string => (FIRST + index).toString(16);
const microseconds = (ms: number): string => `${Math.round(ms * 1000)}us`;
