import type { Environment, LinkTraffic, Link } from '../../../environment/environment.ts';
import { keyOf } from '../../../environment/link-key.ts';
import type { FaultFindings, FaultRecord } from '../../../history/event.ts';
import { hasEffect } from '../../../history/fault-record.ts';
import type { Evidence } from '../../interface/injection.ts';
import type { BypassFindings } from './bypass-watch.ts';

/** The traffic between the nodes, keyed by `from>to`. */
export type Traffic = ReadonlyMap<string, LinkTraffic>;

/** What was seen of the nodes' own traffic around one partition. */
export interface PartitionTraffic {
  /** The links of the partition, except the links of nodes that were down. */
  readonly cut: readonly Link[];
  /** The links that no fault cut, between nodes that ran. */
  readonly intact: readonly Link[];
  /** The traffic from the start of the run until the fault. */
  readonly before: Traffic;
  /** The traffic from the previous cut or heal until the fault. */
  readonly recent: Traffic;
  readonly during: Traffic;
}

const MAX_LINKS_NAMED = 4;
const USE_PEERS = 'give each node only the addresses that `command` receives, or run in containers';
const USE_ONE_NETWORK = 'name the addresses that the nodes use in `ssh.addresses`';
const USE_PACKET_FILTERS = 'run in network namespaces (on Linux, as root) or in containers';

export const reverse = ({ from, to }: Link): Link => ({ from: to, to: from });
export const includes = (links: readonly Link[], link: Link): boolean =>
  links.some(({ from, to }) => from === link.from && to === link.to);

/**
 * A partition is installed if three conditions hold. The nodes' own traffic flowed on a cut link before the fault, and
 * was dropped there during it. No traffic arrived over a cut link. The intact links that were in use kept carrying
 * traffic.
 */
export function judgeTraffic(traffic: PartitionTraffic): Evidence {
  const { cut, intact, before, during } = traffic;
  const hit = cut.filter((link) => arrived(before, [link]) > 0 && lost(during, [link]) > 0);
  const flowing = intact.filter((link) => arrived(during, [link]) > 0);
  const shown = hit.length > 0 ? hit : cut;
  const measured = {
    hitLinks: hit.length,
    bytesBefore: arrived(before, shown),
    bytesLost: lost(during, shown),
    flowingLinks: flowing.length,
    bytesElsewhere: arrived(during, flowing),
  };
  const elsewhere =
    flowing.length === 0
      ? 'no other link carried traffic'
      : `${flowing.length} other link${flowing.length === 1 ? '' : 's'} carried ${size(measured.bytesElsewhere)}`;
  const loss = `carried ${size(measured.bytesBefore)} before the fault and dropped ${size(measured.bytesLost)} during it`;
  const evidence = cut.length === 0 ? {} : { evidence: `${nameLinks(shown)} ${loss}; ${elsewhere}` };
  const objection = findLeak(traffic) ?? (hit.length === 0 ? explainNoLoss(traffic) : findSilence(traffic));
  if (objection === undefined) return { status: 'installed', ...evidence, measured };
  return { status: 'indeterminate', ...objection, ...evidence, measured };
}

/**
 * If the runner relays every message, no message can bypass the cut. The cut then counts as installed even if it
 * dropped nothing, since a correct system may send nothing.
 */
export function describeRelayedCut(cut: readonly Link[], during: Traffic = new Map()): Evidence {
  const bytesLost = lost(during, cut);
  const evidence = `the runner dropped ${size(bytesLost)} of messages on ${nameLinks(cut)}`;
  return { status: 'installed', evidence, measured: { cutLinks: cut.length, bytesLost } };
}

/** Overrules the evidence of the traffic if a bypass was seen, or cannot be ruled out. */
export function judgeBypasses(
  evidence: Evidence,
  found: BypassFindings | undefined,
  environment: Environment['name'],
): Evidence {
  const { seen, uncertainty } = found ?? {};
  if (seen !== undefined) {
    const { from, to, protocol, port } = seen;
    const remedy = environment === 'ssh' ? USE_ONE_NETWORK : USE_PEERS;
    const reason =
      protocol === 'udp'
        ? `${from} can reach ${to} by UDP at port ${port}, which is not cut here; ${USE_PACKET_FILTERS}`
        : `${from} and ${to} are connected directly at port ${port}, which bypasses the cut; ${remedy}`;
    const findings = { ...evidence.findings, goesPast: true, bypassed: true };
    return { ...evidence, status: 'indeterminate', reason, findings };
  }
  if (uncertainty === undefined) return evidence;
  if (evidence.status !== 'installed')
    return { ...evidence, findings: { ...evidence.findings, mayBeBypassed: true } };
  const reason = `a path that bypasses the cut cannot be ruled out: ${uncertainty}; ${USE_PACKET_FILTERS}`;
  return { ...evidence, status: 'indeterminate', reason };
}

/** The cut links that were in use up to the fault, and lost nothing in either direction. */
export function sparedLinks({ cut, recent, during }: PartitionTraffic): Link[] {
  return cut.filter((link) => arrived(recent, [link]) > 0 && lost(during, [link, reverse(link)]) === 0);
}

export function nameLinks(links: readonly Link[]): string {
  const names = [...new Set(links.map(({ from, to }) => `${from}→${to}`))];
  if (names.length <= MAX_LINKS_NAMED) return names.join(', ');
  return `${names.slice(0, MAX_LINKS_NAMED - 1).join(', ')} and ${names.length - MAX_LINKS_NAMED + 1} more links`;
}

interface Inconclusive {
  readonly reason: string;
  readonly findings?: FaultFindings;
}

function findLeak({ cut, during }: PartitionTraffic): Inconclusive | undefined {
  const leaking = cut.filter((link) => arrived(during, [link]) > 0);
  if (leaking.length === 0) return undefined;
  return { reason: `messages still pass from ${nameLinks(leaking)}`, findings: { goesPast: true } };
}

function explainNoLoss({ cut, intact, before, during }: PartitionTraffic): Inconclusive {
  if (cut.length === 0)
    return { reason: 'every cut link led to a node that was down; do not overlap the two faults' };
  if (arrived(before, cut) > 0) {
    const reason = `during the fault, the nodes sent nothing over the cut links, although they had used them before: either the links were idle, or the nodes now communicate in another way; make the fault longer or the workload busier, and ${USE_PEERS}`;
    return { reason };
  }
  if (lost(during, cut) > 0)
    return { reason: 'the cut links had carried nothing before the fault; let the nodes connect first' };
  if (arrived(before, [...intact, ...cut.map(reverse)]) > 0) {
    const reason = `the nodes never used ${nameLinks(cut)}; choose a partition that separates nodes that communicate`;
    return { reason };
  }
  const reason = `the nodes sent nothing over any link, so they communicate in another way or not at all; if they run behind proxies, ${USE_PEERS}`;
  return { reason, findings: { goesPast: true, noTraffic: true } };
}

/**
 * Detects that the intact links fell silent too. Silence on the cut links then proves nothing, because the whole
 * cluster may have stopped. With two nodes, or with a star that is cut at its hub, there is no intact link to check.
 */
function findSilence({ cut, intact, recent, during }: PartitionTraffic): Inconclusive | undefined {
  // The reverse direction of a one-way cut may carry only responses, which stop when the requests stop.
  const expected = intact.filter((link) => arrived(recent, [link]) > 0 && !includes(cut, reverse(link)));
  if (expected.length === 0 || arrived(during, intact) > 0) return undefined;
  const reason = `no messages arrived on the intact links either (${nameLinks(expected)}); see the nodes' logs, or make the fault longer if these links are often idle`;
  return { reason, findings: { allSilent: true } };
}

function arrived(traffic: Traffic, links: readonly Link[]): number {
  return links.reduce((sum, link) => sum + (traffic.get(keyOf(link))?.arrived ?? 0), 0);
}

function lost(traffic: Traffic, links: readonly Link[]): number {
  return links.reduce((sum, link) => sum + (traffic.get(keyOf(link))?.lost ?? 0), 0);
}

function size(bytes: number): string {
  if (bytes < 1000) return `${bytes} B`;
  const [amount, unit] = bytes < 1e6 ? [bytes / 1e3, 'kB'] : [bytes / 1e6, 'MB'];
  return `${amount.toFixed(amount < 10 ? 1 : 0)} ${unit}`;
}

/**
 * Whether a partition showed that the nodes do not communicate at all, neither over the links nor over any other path.
 */
export function showsNoTraffic(fault: FaultRecord): boolean {
  const { noTraffic = false, bypassed = false, mayBeBypassed = false } = fault.findings ?? {};
  return noTraffic && !bypassed && !mayBeBypassed;
}

/**
 * Whether the fault is a partition. Sequences are excluded: they cut links too, but change the cuts too often to give
 * evidence about individual links.
 */
export function isPartition(fault: FaultRecord): boolean {
  return hasEffect(fault, 'cuts-links') && !hasEffect(fault, 'interrupts-recovery');
}
