import { isSeaworthyError, messageOf } from '../errors.ts';
import type { CallOptions, Settings } from '../options.ts';
import type { Endpoint } from '../system/endpoint.ts';
import { isDowngrade } from '../system/endpoint.ts';
import type { TimeLimit } from '../system/timeouts.ts';
import { send } from './http/send.ts';
import { StickyConnection } from './http/sticky-connection.ts';
import type { Member } from './members/member.ts';
import { fetchRelayedStatus } from './members/relayed-status.ts';

/** The doctor's observations of one member. */
interface MemberReport {
  readonly member: Member;
  readonly status: Status | null;
  /** Why there is no status. */
  readonly failure: string | null;
  /**
   * True if the member reported its status. Also true if the leader considers it active, and no other member found it
   * unreachable.
   */
  readonly isRunning: boolean;
  /** Whether its status came through the endpoints instead of its own address. */
  readonly isRelayed: boolean;
  readonly conditions: readonly Condition[];
  /** How far the member's clock is ahead of this computer's; null if that could not be measured. */
  readonly clockOffsetMs: number | null;
}

interface Status {
  readonly node: string;
  readonly version?: string;
  readonly leader: string | null;
  readonly applied: number;
  readonly last: number;
  readonly syncMs?: number | null;
  readonly access?: string;
  readonly archiveBehindMs?: number;
  readonly clock?: { readonly wallMs: number };
  readonly quota?: { readonly bytes: number; readonly usedBytes: number; readonly setBy: readonly string[] };
}

interface Condition {
  readonly name: string;
  readonly ok: boolean;
  readonly detail: string;
}

/** The result of one check. */
export interface Finding {
  /**
   * `bad` means that something is failing, or that the cluster may not survive the next failure. `note` means that
   * something could be improved.
   */
  readonly level: 'good' | 'note' | 'bad';
  readonly about: string;
  /** The observation and, unless the level is `good`, what to do. */
  readonly text: string;
}

const SLOW_SYNC_MS = 100;
const FAST_SYNC_MS = 10;
const FAR_BEHIND = 10_000;
const CLOCKS_APART_MS = 1_000;
const ARCHIVE_BEHIND_MS = 60_000;

/** Probes all members of a cluster and runs every check of `seaworthy doctor`. */
export async function examine(
  settings: Settings,
  members: readonly Member[],
  end: AbortSignal,
  { signal, timeoutMs = Infinity }: CallOptions,
): Promise<readonly Finding[]> {
  const signals = [end, signal];
  const { clock } = settings.ports;
  const endsAt = clock.monotonicNow() + timeoutMs;
  const within = (ms: number): number => Math.max(1, Math.min(ms, endsAt - clock.monotonicNow()));
  const reports = await Promise.all(members.map((member) => probe(settings, member, signals, within)));
  return [
    ...findNodes(reports),
    ...findAddresses(reports),
    findQuorum(reports),
    findLeader(reports),
    findLag(reports),
    findVersions(reports),
    findClocks(reports),
    findDisks(reports),
    ...findQuota(reports),
    ...findArchive(reports),
    ...findConditions(reports),
    ...findAccessRules(reports),
    ...findUnencrypted(reports),
  ];
}

/**
 * Queries a member at its own address and, if that fails, through the endpoints: the client may be
 * outside the cluster's network.
 */
async function probe(
  settings: Settings,
  member: Member,
  signals: TimeLimit['signals'],
  within: (ms: number) => number,
): Promise<MemberReport> {
  const own = await probeDirectly(settings, member, signals, within);
  if (own.status !== null) return own;
  const relayed = await fetchRelayedStatus(settings, member, within(settings.timeoutMs), signals);
  if ('failure' in relayed) {
    // A failure at the advertised address alone proves nothing. From outside the cluster's network, that address is
    // unreachable even for healthy members.
    const failure = relayed.isUnresponsive ? `${own.failure}; ${relayed.failure}` : own.failure;
    return { ...own, failure, isRunning: member.active && !relayed.isUnresponsive };
  }
  const status = relayed.status as Status;
  return {
    member,
    status,
    failure: null,
    isRunning: true,
    isRelayed: true,
    conditions: relayed.conditions as readonly Condition[],
    clockOffsetMs: clockOffsetOf(status, relayed.tookMs, relayed.answeredAt),
  };
}

async function probeDirectly(
  { ports, attemptTimeoutMs, endpoints }: Settings,
  member: Member,
  signals: TimeLimit['signals'],
  within: (ms: number) => number,
): Promise<MemberReport> {
  const nothing = {
    member,
    status: null,
    isRunning: false,
    isRelayed: false,
    conditions: [],
    clockOffsetMs: null,
  };
  const url = member.clientUrl;
  if (url === null) return { ...nothing, failure: 'no server knows its client address' };
  if (isDowngrade(url, endpoints)) return { ...nothing, failure: `its advertised address ${url} has no TLS` };
  const { clock } = ports;
  const connection = new StickyConnection();
  const get = async (path: string): Promise<unknown> => {
    const options = { timeoutMs: within(2 * attemptTimeoutMs), signals, connection };
    return (await send(ports, url, { method: 'GET', path }, options)).body;
  };
  try {
    // The first request includes the time to connect, so the round trip is measured with the second request.
    const health = (await get('/readyz?verbose')) as { conditions?: readonly Condition[] } | undefined;
    const began = clock.monotonicNow();
    const status = ((await get('/v1/status')) ?? {}) as Partial<Status> & { readonly error?: string };
    const tookMs = clock.monotonicNow() - began;
    if (typeof status.applied !== 'number')
      return { ...nothing, failure: status.error ?? 'it returns no status' };
    // Members may all advertise one address, such as that of a balancer.
    if (status.node !== member.id) return { ...nothing, failure: `${status.node} answers at ${url}` };
    return {
      member,
      status: status as Status,
      failure: null,
      isRunning: true,
      isRelayed: false,
      conditions: health?.conditions ?? [],
      clockOffsetMs: clockOffsetOf(status, tookMs, Date.now()),
    };
  } catch (error) {
    if (isSeaworthyError(error) && error.code !== 'unavailable') throw error;
    return { ...nothing, failure: messageOf(error) };
  } finally {
    connection.close();
  }
}

/**
 * Estimates the offset of a server's clock. The server read its clock at some point during the request, so a slow round
 * trip gives no usable estimate.
 */
function clockOffsetOf({ clock }: Partial<Status>, tookMs: number, answeredAt: number): number | null {
  return clock === undefined || tookMs > CLOCKS_APART_MS ? null : clock.wallMs - (answeredAt - tookMs / 2);
}

function findAddresses(reports: readonly MemberReport[]): Finding[] {
  const names = (all: readonly MemberReport[]): string => all.map(({ member }) => member.id).join(', ');
  const relayed = reports.filter(({ isRelayed }) => isRelayed);
  const unseen = reports.filter(({ isRunning, status }) => isRunning && status === null);
  const texts = [
    ...(relayed.length === 0
      ? []
      : [
          `${names(relayed)}: examined through the endpoints, because the advertised address cannot be used from here. That is normal behind a load balancer or outside the cluster's network; otherwise set --advertise-clients`,
        ]),
    ...(unseen.length === 0
      ? []
      : [
          `${names(unseen)}: running according to the leader, but not examined. Run this command where the advertised address can be reached`,
        ]),
  ];
  return texts.map((text) => note('addresses', text));
}

function findNodes(reports: readonly MemberReport[]): Finding[] {
  const down = reports.filter(({ isRunning }) => !isRunning);
  if (down.length === 0) return [good('nodes', `all ${reports.length} answer`)];
  const canRemove = spareVoters(reports) >= 0;
  return down.map(({ member, failure }) => {
    const what =
      member.name === ''
        ? `the member at ${member.peerAddress} was added and has not been started yet. Start it`
        : `${member.id} does not answer: ${failure}. Start it`;
    const gone = member.name === '' ? 'it will never be started' : 'it is gone for good';
    return bad('nodes', canRemove ? `${what}; if ${gone}, run: seaworthy member remove ${member.id}` : what);
  });
}

/** How many more voters can stop before the majority is lost. Negative if it is lost already. */
function spareVoters(reports: readonly MemberReport[]): number {
  const voters = reports.filter(({ member }) => member.role === 'voter');
  return voters.filter(({ isRunning }) => isRunning).length - Math.floor(voters.length / 2) - 1;
}

function findQuorum(reports: readonly MemberReport[]): Finding {
  const voters = reports.filter(({ member }) => member.role === 'voter');
  const up = voters.filter(({ isRunning }) => isRunning).length;
  const spare = spareVoters(reports);
  const majority = up - spare;
  const of = `${up} of ${voters.length} voters run, ${majority} are needed`;
  if (spare < 0)
    return bad(
      'quorum',
      `${of}: nothing can be written. Start the others; if they are gone for good, see: seaworthy-server recover --help`,
    );
  if (voters.length === 1)
    return note('quorum', 'there is only one voter: if it stops, so does the cluster. Add two nodes');
  if (spare === 0)
    return bad(
      'quorum',
      `${of}: the next failure stops the cluster. Restart the members that are down, or add a node`,
    );
  const isEven = voters.length % 2 === 0;
  const text = `${of}: ${spare === 1 ? 'one failure does' : `${spare} failures do`} no harm`;
  return isEven
    ? note('quorum', `${text}. ${voters.length - 1} voters would survive as many failures`)
    : good('quorum', text);
}

function findLeader(reports: readonly MemberReport[]): Finding {
  const leaders = new Set(reports.flatMap(({ status }) => (status === null ? [] : [status.leader])));
  const [leader] = leaders;
  if (leaders.size === 1 && leader !== null) return good('leader', `${leader}, on which all nodes agree`);
  if (leaders.size === 0 || (leaders.size === 1 && leader === null))
    return bad(
      'leader',
      'no node knows a leader: too few nodes reach each other. Check the network between them',
    );
  const details = reports.flatMap(({ member, status }) =>
    status === null ? [] : [`${member.id}: ${status.leader ?? 'none'}`],
  );
  return bad(
    'leader',
    `nodes disagree (${details.join(', ')}). If that stays so, they do not reach each other`,
  );
}

function findLag(reports: readonly MemberReport[]): Finding {
  const last = Math.max(0, ...reports.map(({ status }) => status?.last ?? 0));
  const late = reports.filter(({ status }) => status !== null && last - status.applied > FAR_BEHIND);
  if (late.length === 0) return good('replication', 'no node lags behind');
  const names = late.map(({ member, status }) => `${member.id} by ${last - (status?.applied ?? 0)} entries`);
  return bad(
    'replication',
    `lagging: ${names.join(', ')}. Check their disks and processors, and the network`,
  );
}

function findVersions(reports: readonly MemberReport[]): Finding {
  const versions = new Map(
    reports.flatMap(({ member, status }) =>
      status === null ? [] : [[member.id, status.version ?? 'unknown']],
    ),
  );
  const [first, ...others] = new Set(versions.values());
  if (others.length === 0) return good('releases', `all run ${first ?? 'an unknown release'}`);
  const details = [...versions].map(([id, version]) => `${id} ${version}`).join(', ');
  return note('releases', `they differ (${details}). New features stay off until all nodes are upgraded`);
}

function findClocks(reports: readonly MemberReport[]): Finding {
  const offsets = reports.flatMap(({ member, clockOffsetMs }) =>
    clockOffsetMs === null ? [] : [{ id: member.id, ms: clockOffsetMs }],
  );
  const sorted = offsets.sort((a, b) => a.ms - b.ms);
  const middle = sorted[Math.floor(sorted.length / 2)]?.ms ?? 0;
  const wrong = sorted.filter(({ ms }) => Math.abs(ms - middle) > CLOCKS_APART_MS);
  if (wrong.length === 0) return good('clocks', 'they agree');
  const details = wrong.map(({ id, ms }) => {
    const apart = Math.round((ms - middle) / 1_000);
    return `${id} is ${Math.abs(apart)} s ${apart < 0 ? 'behind' : 'ahead'}`;
  });
  return note(
    'clocks',
    `${details.join(', ')}. Data is safe, but logs and certificates depend on the time: use a time service (NTP)`,
  );
}

function findDisks(reports: readonly MemberReport[]): Finding {
  const disks = reports.flatMap(({ member, status }) =>
    typeof status?.syncMs === 'number' ? [{ id: member.id, ms: status.syncMs }] : [],
  );
  if (disks.length === 0) return note('disks', 'no node has reported its disk latency');
  const details = disks
    .map(({ id, ms }) => `${id} ${ms < FAST_SYNC_MS ? ms.toFixed(1) : Math.round(ms)} ms`)
    .join(', ');
  const slowest = Math.max(...disks.map(({ ms }) => ms));
  if (slowest < FAST_SYNC_MS) return good('disks', `a write is durable after: ${details}`);
  const text = `a write is durable only after: ${details}. Every write waits for a majority: use faster disks`;
  return slowest < SLOW_SYNC_MS ? note('disks', text) : bad('disks', text);
}

/** The leader chooses the quota, so this check uses the leader's status. */
function findQuota(reports: readonly MemberReport[]): Finding[] {
  const quota = reports.find(({ status }) => status !== null && status.leader === status.node)?.status?.quota;
  if (quota === undefined || quota.bytes === 0) return [];
  const { bytes, usedBytes, setBy } = quota;
  const used = `${Math.floor((100 * usedBytes) / bytes)} % of ${Math.round(bytes / 2 ** 20)} MiB in use`;
  const started = reports.filter(({ member }) => member.name !== '');
  // A member that is too small for the data is left out when the quota is set. Do not blame the other members in that
  // case.
  const hasSmallMember = reports.some(({ conditions }) =>
    conditions.some(({ name, ok }) => name === 'small-member' && !ok),
  );
  if (hasSmallMember || setBy.length === 0 || started.every(({ member }) => setBy.includes(member.id)))
    return [good('quota', used)];
  return [
    note(
      'quota',
      `${used}. It is set by the memory of ${setBy.join(', ')}; other members have more. To raise it, give ${setBy.length > 1 ? 'them more memory, or remove them' : 'it more memory, or remove it'}`,
    ),
  ];
}

/** The member that has heard from the archiver most recently knows best. */
function findArchive(reports: readonly MemberReport[]): Finding[] {
  const behindMs = Math.min(...reports.map(({ status }) => status?.archiveBehindMs ?? Infinity));
  if (behindMs === Infinity) return [];
  const text = `the archive is at most ${Math.ceil(behindMs / 1_000)} s behind`;
  if (behindMs < ARCHIVE_BEHIND_MS) return [good('archive', text)];
  const remedy =
    'Start `seaworthy backup --continuous` again, or see its output. If it was stopped on purpose, the nodes forget the archive when they restart';
  return [
    bad('archive', `the archive lacks the writes of the last ${Math.floor(behindMs / 1_000)} s. ${remedy}`),
  ];
}

/** Lists the failing conditions. Every member reports a cluster-wide condition, but it is listed only once. */
function findConditions(reports: readonly MemberReport[]): Finding[] {
  const found = new Map<string, { readonly name: string; readonly members: readonly string[] }>();
  for (const { member, conditions } of reports)
    for (const { name, detail } of conditions.filter(({ ok }) => !ok))
      found.set(detail, { name, members: [...(found.get(detail)?.members ?? []), member.id] });
  return [...found].map(([detail, { name, members }]) => bad(name, `${members.join(', ')}: ${detail}`));
}

function findAccessRules(reports: readonly MemberReport[]): Finding[] {
  if (!reports.some(({ status }) => status?.access === 'on' && status.leader === status.node)) return [];
  const text =
    'every user may compact the history, and list and renew the leases of others. To forbid that, run: seaworthy access on --strict';
  return [note('access', text)];
}

/** Loopback addresses are exempt: a trial on one computer needs no warning about TLS. */
function findUnencrypted(reports: readonly MemberReport[]): Finding[] {
  const open = reports.filter(({ member }) => isRemotePlaintext(member.clientUrl));
  if (open.length === 0) return [];
  const names = open.map(({ member }) => member.id).join(', ');
  return [
    note(
      'encryption',
      `clients of ${names} are not encrypted. Make certificates with seaworthy-server certs, and set --tls-dir`,
    ),
  ];
}

function isRemotePlaintext(url: Endpoint | null): boolean {
  return url !== null && url.startsWith('http:') && !/^http:\/\/(?:localhost|127\.|\[::1\])/.test(url);
}

function good(about: string, text: string): Finding {
  return { level: 'good', about, text };
}

function note(about: string, text: string): Finding {
  return { level: 'note', about, text };
}

function bad(about: string, text: string): Finding {
  return { level: 'bad', about, text };
}
