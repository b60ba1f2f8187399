import { isSeaworthyError, messageOf } from '../errors.ts';
import type { CallOptions, Settings } from '../options.ts';
import type { Endpoint } from '../system/endpoint.ts';
import { isDowngrade } from '../system/endpoint.ts';
import { answerWithin } from '../system/timeouts.ts';
import { KeptConnection } from './http/sticky-connection.ts';
import type { Member } from './members/member.ts';
import { askThroughEndpoints } from './members/relayed-status.ts';

/** How much one server tells of itself. What an older release does not tell is undefined. */
interface Seen {
  readonly member: Member;
  readonly status: Status | null;
  /** Why there is no status. */
  readonly failure: string | null;
  /** Whether it told its status, or else the leader hears from it and no other member found it silent. */
  readonly runs: boolean;
  /** Whether its status came through the endpoints instead of its own address. */
  readonly isRelayed: boolean;
  readonly conditions: readonly Condition[];
  /** How far its clock is ahead of that of this computer, as far as that can be known. */
  readonly clockLeadMs: number | null;
}

interface Status {
  readonly node: string;
  readonly version?: string;
  readonly leader: string | null;
  readonly applied: number;
  readonly last: number;
  readonly syncMs?: number | null;
  readonly clock?: { readonly wallMs: number };
}

interface Condition {
  readonly name: string;
  readonly ok: boolean;
  readonly detail: string;
}

/** One thing that was looked at. */
export interface Finding {
  /** `bad`: something fails, or the next failure may be one too many. `note`: something that could be better. */
  readonly level: 'good' | 'note' | 'bad';
  readonly about: string;
  /** What was seen, and, where it is not good, what to do. */
  readonly text: string;
}

const SLOW_SYNC_MS = 100;
const FAST_SYNC_MS = 10;
const FAR_BEHIND = 10_000;
const CLOCKS_APART_MS = 1_000;

/** Looks at all members of a cluster. Fails as a list of the members does where nobody tells them. */
export async function examine(
  settings: Settings,
  members: readonly Member[],
  end: AbortSignal,
  { signal }: CallOptions,
): Promise<readonly Finding[]> {
  const signals = [end, ...(signal === undefined ? [] : [signal])];
  const seen = await Promise.all(members.map((member) => look(settings, member, signals)));
  return [
    ...findNodes(seen),
    ...findAddresses(seen),
    findQuorum(seen),
    findLeader(seen),
    findLag(seen),
    findVersions(seen),
    findClocks(seen),
    findDisks(seen),
    ...findConditions(seen),
    ...findOpenDoors(seen),
  ];
}

/** Asks a member at its own address and, where that fails, through the endpoints: the client may be outside of its network. */
async function look(settings: Settings, member: Member, signals: readonly AbortSignal[]): Promise<Seen> {
  const own = await lookDirectly(settings, member, signals);
  if (own.status !== null) return own;
  const told = await askThroughEndpoints(settings, member, settings.timeoutMs, signals);
  if ('failure' in told) {
    // From outside of the cluster's network the advertised address fails for healthy members too, so it explains nothing alone.
    const failure = told.isSilent ? `${own.failure}; ${told.failure}` : own.failure;
    return { ...own, failure, runs: member.active && !told.isSilent };
  }
  const status = told.status as Status;
  return {
    member,
    status,
    failure: null,
    runs: true,
    isRelayed: true,
    conditions: told.conditions as readonly Condition[],
    clockLeadMs: leadOf(status, told.tookMs, told.answeredAt),
  };
}

async function lookDirectly(
  { ports, attemptTimeoutMs, endpoints }: Settings,
  member: Member,
  signals: readonly AbortSignal[],
): Promise<Seen> {
  const nothing = { member, status: null, runs: false, isRelayed: false, conditions: [], clockLeadMs: null };
  const url = member.clientUrl;
  if (url === null) return { ...nothing, failure: 'nobody knows where its clients go' };
  if (isDowngrade(url, endpoints)) return { ...nothing, failure: `its advertised address ${url} has no TLS` };
  const { clock, requestJson } = ports;
  const connection = new KeptConnection();
  const get = async (path: string): Promise<unknown> => {
    const time = { clock, timeoutMs: 2 * attemptTimeoutMs, signals };
    const request = { method: 'GET', url: `${url}${path}`, connection: connection.signal } as const;
    return (await answerWithin(url, time, (until) => requestJson(request, until))).body;
  };
  try {
    // The first answer waits for the connection; the second shows how long one takes.
    const health = (await get('/readyz?verbose')) as { conditions?: readonly Condition[] } | undefined;
    const began = clock.monotonicNow();
    const status = ((await get('/v1/status')) ?? {}) as Partial<Status> & { readonly error?: string };
    const tookMs = clock.monotonicNow() - began;
    if (typeof status.applied !== 'number')
      return { ...nothing, failure: status.error ?? 'it tells no status' };
    // Members may all advertise one address, such as that of a balancer.
    if (status.node !== member.id) return { ...nothing, failure: `${status.node} answers at ${url}` };
    return {
      member,
      status: status as Status,
      failure: null,
      runs: true,
      isRelayed: false,
      conditions: health?.conditions ?? [],
      clockLeadMs: leadOf(status, tookMs, Date.now()),
    };
  } catch (error) {
    if (isSeaworthyError(error) && error.code !== 'unavailable') throw error;
    return { ...nothing, failure: messageOf(error) };
  } finally {
    connection.close();
  }
}

/** The server read its clock at some moment of the request, so a slow answer tells too little. */
function leadOf({ clock }: Partial<Status>, tookMs: number, answeredAt: number): number | null {
  return clock === undefined || tookMs > CLOCKS_APART_MS ? null : clock.wallMs - (answeredAt - tookMs / 2);
}

function findAddresses(seen: readonly Seen[]): Finding[] {
  const who = (all: readonly Seen[]): string => all.map(({ member }) => member.id).join(', ');
  const relayed = seen.filter(({ isRelayed }) => isRelayed);
  const unseen = seen.filter(({ runs, status }) => runs && status === null);
  const texts = [
    ...(relayed.length === 0
      ? []
      : [
          `${who(relayed)}: examined through the endpoints, as the advertised address does not lead there from here. That is usual behind a balancer or outside of the cluster's network; otherwise set --advertise-clients`,
        ]),
    ...(unseen.length === 0
      ? []
      : [
          `${who(unseen)}: running, as the leader says, but not examined. Run this command where the advertised address can be reached`,
        ]),
  ];
  return texts.map((text) => note('addresses', text));
}

function findNodes(seen: readonly Seen[]): Finding[] {
  const silent = seen.filter(({ runs }) => !runs);
  if (silent.length === 0) return [good('nodes', `all ${seen.length} answer`)];
  const canRemove = spareVoters(seen) >= 0;
  return silent.map(({ member, failure }) => {
    const what =
      member.name === ''
        ? `the member at ${member.peerAddress} was added and has not been started yet. Start it`
        : `${member.id} does not answer: ${failure}. Start it`;
    const gone = member.name === '' ? 'it will never come' : 'it is gone for good';
    return bad('nodes', canRemove ? `${what}; if ${gone}, run: seaworthy member remove ${member.id}` : what);
  });
}

/** How many more voters may stop; negative without a majority. */
function spareVoters(seen: readonly Seen[]): number {
  const voters = seen.filter(({ member }) => member.role === 'voter');
  return voters.filter(({ runs }) => runs).length - Math.floor(voters.length / 2) - 1;
}

function findQuorum(seen: readonly Seen[]): Finding {
  const voters = seen.filter(({ member }) => member.role === 'voter');
  const up = voters.filter(({ runs }) => runs).length;
  const spare = spareVoters(seen);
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
    return bad('quorum', `${of}: the next failure stops the cluster. Bring back what is down, or add a node`);
  const isEven = voters.length % 2 === 0;
  const text = `${of}: ${spare === 1 ? 'one failure does' : `${spare} failures do`} no harm`;
  return isEven
    ? note('quorum', `${text}. ${voters.length - 1} voters would survive as many`)
    : good('quorum', text);
}

function findLeader(seen: readonly Seen[]): Finding {
  const leaders = new Set(seen.flatMap(({ status }) => (status === null ? [] : [status.leader])));
  const [leader] = leaders;
  if (leaders.size === 1 && leader !== null) return good('leader', `${leader}, as all say`);
  if (leaders.size === 0 || (leaders.size === 1 && leader === null))
    return bad(
      'leader',
      'nobody knows one: too few nodes reach each other. Look at the network between them',
    );
  const told = seen.flatMap(({ member, status }) =>
    status === null ? [] : [`${member.id}: ${status.leader ?? 'none'}`],
  );
  return bad('leader', `nodes disagree (${told.join(', ')}). If that stays so, they do not reach each other`);
}

function findLag(seen: readonly Seen[]): Finding {
  const last = Math.max(0, ...seen.map(({ status }) => status?.last ?? 0));
  const late = seen.filter(({ status }) => status !== null && last - status.applied > FAR_BEHIND);
  if (late.length === 0) return good('replication', 'all have nearly everything');
  const who = late.map(({ member, status }) => `${member.id} by ${last - (status?.applied ?? 0)} entries`);
  return bad(
    'replication',
    `behind are ${who.join(', ')}. Look at their disks and processors, and at the network`,
  );
}

function findVersions(seen: readonly Seen[]): Finding {
  const versions = new Map(
    seen.flatMap(({ member, status }) => (status === null ? [] : [[member.id, status.version ?? 'unknown']])),
  );
  const [first, ...others] = new Set(versions.values());
  if (others.length === 0) return good('releases', `all run ${first ?? 'an unknown one'}`);
  const told = [...versions].map(([id, version]) => `${id} ${version}`).join(', ');
  return note('releases', `they differ (${told}). What is new waits until all nodes are upgraded`);
}

function findClocks(seen: readonly Seen[]): Finding {
  const leads = seen.flatMap(({ member, clockLeadMs }) =>
    clockLeadMs === null ? [] : [{ id: member.id, ms: clockLeadMs }],
  );
  const sorted = leads.sort((a, b) => a.ms - b.ms);
  const middle = sorted[Math.floor(sorted.length / 2)]?.ms ?? 0;
  const wrong = sorted.filter(({ ms }) => Math.abs(ms - middle) > CLOCKS_APART_MS);
  if (wrong.length === 0) return good('clocks', 'they agree');
  const told = wrong.map(({ id, ms }) => {
    const apart = Math.round((ms - middle) / 1_000);
    return `${id} is ${Math.abs(apart)} s ${apart < 0 ? 'behind' : 'ahead'}`;
  });
  return note(
    'clocks',
    `${told.join(', ')}. Data is safe, but logs and certificates go by the time: use a time service (NTP)`,
  );
}

function findDisks(seen: readonly Seen[]): Finding {
  const disks = seen.flatMap(({ member, status }) =>
    typeof status?.syncMs === 'number' ? [{ id: member.id, ms: status.syncMs }] : [],
  );
  if (disks.length === 0)
    return note('disks', 'no node tells how long a write takes; they run an older release');
  const told = disks
    .map(({ id, ms }) => `${id} ${ms < FAST_SYNC_MS ? ms.toFixed(1) : Math.round(ms)} ms`)
    .join(', ');
  const slowest = Math.max(...disks.map(({ ms }) => ms));
  if (slowest < FAST_SYNC_MS) return good('disks', `a write is durable after: ${told}`);
  const text = `a write is durable only after: ${told}. Every write waits for a majority: use faster disks`;
  return slowest < SLOW_SYNC_MS ? note('disks', text) : bad('disks', text);
}

function findConditions(seen: readonly Seen[]): Finding[] {
  return seen.flatMap(({ member, conditions }) =>
    conditions.filter(({ ok }) => !ok).map(({ name, detail }) => bad(name, `${member.id}: ${detail}`)),
  );
}

/** Whoever only tries things out on one computer need not hear of it. */
function findOpenDoors(seen: readonly Seen[]): Finding[] {
  const open = seen.filter(({ member }) => isPlainAndFar(member.clientUrl));
  if (open.length === 0) return [];
  const who = open.map(({ member }) => member.id).join(', ');
  return [
    note(
      'encryption',
      `clients of ${who} are not encrypted. Make certificates with seaworthy-server certs, and set --tls-dir`,
    ),
  ];
}

function isPlainAndFar(url: Endpoint | null): boolean {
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
