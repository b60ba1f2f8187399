import { ChaosError } from '../../../errors.ts';
import { poll } from '../../../util/retry.ts';
import { guessesLeader, hasStatus } from '../../environment/ask-status.ts';
import type { Environment } from '../../environment/environment.ts';
import { pollRoles } from '../../environment/role-poller.ts';
import type { FaultContext, Target } from './fault.ts';

const LEADER_POLLS = 20;
/** Restarted nodes are polled for about 15 s if they refuse requests at once, and for longer if requests hang. */
const RESTART = { pollMs: 75, polls: 200, mostMs: 40_000 };
const POLL_MS = 250;

/** The term that descriptions use for the leading node. */
export function leaderTitle(environment: Environment): string {
  if (guessesLeader(environment)) return 'the guessed leader';
  return environment.system.leadership === 'fixed' ? 'the primary' : 'the leader';
}

/** The node that a target refers to now. A node in `busy` is chosen only if there is no other. */
export async function chooseNode(
  environment: Environment,
  target: Target,
  busy: readonly string[] = [],
): Promise<{ node: string; note: string }> {
  const roles = await pollRoles(environment);
  const hasLeader = environment.system.leadership !== 'none' || guessesLeader(environment);
  const leader = hasLeader ? roles.leader?.node : undefined;
  const nodes = targetsOf(environment);
  const alive = nodes.filter((node) => roles.answering.includes(node));
  const free = alive.filter((node) => !busy.includes(node));
  const preferred = free.filter(
    (node) => target.prefer === 'anybody' || (node === leader) === (target.prefer === 'leader'),
  );
  // During an election there is no leader to hit, so prefer a node whose role can lead.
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

/** Refuses a node that has exited. Healing the fault would start the node again, and so hide that it had crashed. */
export async function refuseIfEnded(environment: Environment, node: string): Promise<void> {
  if ((await (environment.pool ?? environment).fate?.(node))?.runs === false)
    throw new ChaosError('fault_refused', `${node} is not running`);
}

/**
 * Waits for a leader, since an election may be in progress. It never falls back to a follower, because isolating a
 * follower would be a different kind of fault.
 */
export async function awaitLeader(context: FaultContext): Promise<string> {
  for (let attempt = 1; attempt <= LEADER_POLLS && !context.signal.aborted; attempt++) {
    const { leader } = await pollRoles(context.environment);
    if (leader !== undefined) return leader.node;
    await context.wait(POLL_MS);
  }
  throw new ChaosError('fault_refused', `no node was ${leaderTitle(context.environment)}`);
}

/** The environments in which a wait for a guessed leader has already timed out. */
const leaderless = new WeakSet<Environment>();

/**
 * Waits until the runner can guess the leader, which takes an election and a few heartbeats. If no guess comes, the
 * fault proceeds and hits the node whose turn it is.
 */
export async function awaitGuess(
  environment: Environment,
  { signal, wait }: Pick<FaultContext, 'signal' | 'wait'>,
): Promise<void> {
  if (!guessesLeader(environment) || leaderless.has(environment)) return;
  for (let attempt = 1; attempt <= LEADER_POLLS && !signal.aborted; attempt++) {
    if ((await pollRoles(environment)).leader !== undefined) return;
    await wait(POLL_MS);
  }
  leaderless.add(environment);
}

/**
 * Waits until these nodes (by default, all nodes) answer, so that the next fault finds a working cluster. If some do
 * not, it returns a message that names them.
 */
export async function awaitAnswers(
  context: FaultContext,
  nodes?: readonly string[],
): Promise<string | undefined> {
  const waiting = pollForAnswers(context, nodes ?? idsOf(context.environment));
  return await (context.run?.during('the nodes to answer', RESTART.mostMs, waiting) ?? waiting);
}

async function pollForAnswers(context: FaultContext, nodes: readonly string[]): Promise<string | undefined> {
  const { environment, signal } = context;
  const end = performance.now() + RESTART.mostMs;
  let silent = nodes;
  for (let attempt = 1; !signal.aborted; attempt++) {
    const { answering } = await pollRoles(
      environment,
      environment.nodes.filter(({ id }) => silent.includes(id)),
    );
    silent = silent.filter((node) => !answering.includes(node));
    if (silent.length === 0) break;
    if (attempt === RESTART.polls || performance.now() > end)
      return `no answer yet from ${silent.join(', ')}`;
    await context.wait(RESTART.pollMs);
  }
  return undefined;
}

export function idsOf({ nodes }: Environment): string[] {
  return nodes.map(({ id }) => id);
}

/** The nodes that faults may aim at. */
export function targetsOf({ nodes }: Pick<Environment, 'nodes'>): string[] {
  return nodes.filter(({ suffersFaults }) => suffersFaults !== false).map(({ id }) => id);
}

/** The nodes that have the same role as `node`, including `node` itself. A quorum is counted among these nodes. */
export function peersOf({ nodes }: Environment, node: string | undefined): string[] {
  const role = nodes.find(({ id }) => id === node)?.role;
  return nodes.filter((other) => other.role === role).map(({ id }) => id);
}

/** The nodes that faults may hit, in the planned order, followed by the nodes that were added after planning. */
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
