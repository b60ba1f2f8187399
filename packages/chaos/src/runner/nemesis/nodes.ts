import { poll } from '../../util/retry.ts';
import { askStatus, hasStatus, SLOW_STATUS_MS } from '../environment/ask-status.ts';
import type { Environment } from '../environment/environment.ts';
import { ChaosError } from '../../errors.ts';
import type { FaultContext, Target } from './fault.ts';

const RESPONSE_TIMEOUT_MS = 400;
const LEADER_POLLS = 20;
const RESTART_POLLS = 60;
const POLL_MS = 250;

/**
 * Queries the status of all nodes at once; returns the leader of the highest term and the nodes that
 * responded. Without terms, a deposed leader ties with its successor, so `latestLeader` wins a tie.
 */
export async function findRoles(
  environment: Pick<Environment, 'nodes' | 'system' | 'listens'>,
  latestLeader?: string,
  timeoutMs = RESPONSE_TIMEOUT_MS,
): Promise<{
  leader: string | undefined;
  /** That of `leader`. */
  term: number;
  /** All nodes that claim to be leader. */
  leaders: readonly string[];
  /** The leaders that other nodes name, in a system with terms. */
  followed: readonly string[];
  answering: readonly string[];
}> {
  const statuses = await Promise.all(
    environment.nodes.map(async (node) => {
      const status = askStatus(environment, node, AbortSignal.timeout(timeoutMs));
      return { id: node.id, status: await status.catch(() => undefined) };
    }),
  );
  let leader: { id: string; term: number } | undefined;
  for (const { id, status } of statuses) {
    if (status?.role !== 'leader') continue;
    const { term } = status;
    if (term > (leader?.term ?? -1) || (term === leader?.term && id === latestLeader)) leader = { id, term };
  }
  return {
    leader: leader?.id,
    term: leader?.term ?? 0,
    leaders: statuses.filter(({ status }) => status?.role === 'leader').map(({ id }) => id),
    followed: statuses.flatMap(({ id, status }) =>
      status?.leader !== undefined && status.leader !== id && status.term > 0 ? [status.leader] : [],
    ),
    answering: statuses.filter(({ status }) => status !== undefined).map(({ id }) => id),
  };
}

/** The deadline of an attempt, counted from 1, to find a leader. Every fourth one allows for a leader that is slow. */
export function timeoutOfAttempt(attempt: number): number {
  return attempt % 4 === 0 ? SLOW_STATUS_MS : RESPONSE_TIMEOUT_MS;
}

/** What descriptions call the node that leads. */
export function leaderTitle({ system }: Environment): string {
  return system.leadership === 'fixed' ? 'the primary' : 'the leader';
}

/** The node that a target means now. It is one of `busy` only if there is no other. */
export async function chooseNode(
  environment: Environment,
  target: Target,
  busy: readonly string[] = [],
  latestLeader?: string,
): Promise<{ node: string; note: string }> {
  const roles = await findRoles(environment, latestLeader);
  const leader = environment.system.leadership === 'none' ? undefined : roles.leader;
  const nodes = targetsOf(environment);
  const alive = nodes.filter((node) => roles.answering.includes(node));
  const free = alive.filter((node) => !busy.includes(node));
  const preferred = free.filter(
    (node) => target.prefer === 'anybody' || (node === leader) === (target.prefer === 'leader'),
  );
  // During an election, a fault for the leader at least stays in a role that can lead.
  const electable = environment.nodes
    .filter(
      (node) => target.prefer === 'leader' && free.includes(node.id) && hasStatus(environment.system, node),
    )
    .map(({ id }) => id);
  const candidates = [preferred, electable, free, alive].find((some) => some.length > 0) ?? nodes;
  const node =
    candidates.find((one) => one === target.node) ?? candidates[Math.floor(target.draw * candidates.length)];
  if (node === undefined) throw new RangeError('expected a cluster of at least one node, found none');
  if (!alive.includes(node)) await refuseIfEnded(environment, node);
  return { node, note: node === leader ? ` (${leaderTitle(environment)})` : '' };
}

/** The end of a fault would start the node again, and so hide that it had crashed. */
export async function refuseIfEnded(environment: Environment, node: string): Promise<void> {
  if ((await (environment.pool ?? environment).fate?.(node))?.runs === false)
    throw new ChaosError('fault_refused', `${node} is not running`);
}

/** An election may be under way. Isolating a follower instead would be a different kind of fault. */
export async function awaitLeader(context: FaultContext): Promise<string> {
  for (let attempt = 1; attempt <= LEADER_POLLS && !context.signal.aborted; attempt++) {
    const { leader } = await findRoles(
      context.environment,
      context.latestLeader?.(),
      timeoutOfAttempt(attempt),
    );
    if (leader !== undefined) return leader;
    await context.wait(POLL_MS);
  }
  throw new ChaosError('fault_refused', `no node was ${leaderTitle(context.environment)}`);
}

/** Waits until these nodes answer, by default all, so that the next fault finds a cluster. Otherwise says which ones do not. */
export async function awaitAnswers(
  context: FaultContext,
  nodes?: readonly string[],
): Promise<string | undefined> {
  const { environment, signal } = context;
  for (let attempt = 1; !signal.aborted; attempt++) {
    const { answering } = await findRoles(environment);
    const silent = (nodes ?? idsOf(environment)).filter((node) => !answering.includes(node));
    if (silent.length === 0) break;
    if (attempt === RESTART_POLLS) return `no answer yet from ${silent.join(', ')}`;
    await context.wait(POLL_MS);
  }
  return undefined;
}

export function idsOf({ nodes }: Environment): string[] {
  return nodes.map(({ id }) => id);
}

/** The nodes that faults may aim at. */
export function targetsOf({ nodes }: Environment): string[] {
  return nodes.filter(({ suffersFaults }) => suffersFaults !== false).map(({ id }) => id);
}

/** The nodes that have the role of `node`, itself included: a quorum is counted among these. */
export function peersOf({ nodes }: Environment, node: string | undefined): string[] {
  const role = nodes.find(({ id }) => id === node)?.role;
  return nodes.filter((other) => other.role === role).map(({ id }) => id);
}

/** The targets in the planned order, followed by those added since. */
export function orderNodes(planned: readonly string[], environment: Environment): string[] {
  const ids = targetsOf(environment);
  const known = planned.filter((id) => ids.includes(id));
  return [...known, ...ids.filter((id) => !known.includes(id))];
}

/** Whether the node's health check, if it has one, passes in time. A check runs every 30 s by default. */
export async function awaitHealth(
  environment: Environment,
  node: string,
  signal: AbortSignal,
  timeoutMs = 60_000,
): Promise<boolean> {
  return (
    (await poll(() => environment.isHealthy?.(node) ?? true, { timeoutMs, intervalMs: POLL_MS, signal })) ===
    true
  );
}
