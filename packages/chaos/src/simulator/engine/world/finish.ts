import type { FaultInjector } from './fault-injector.ts';
import { membersOf } from './members.ts';
import type { SimulatedProcess } from './program.ts';
import type { SimulatedNode } from './simulated-node.ts';
import type { World } from './world.ts';

/** A healed cluster must accept a write within this many election timeouts. */
const RECOVERY_TIMEOUTS = 20;
const CATCH_UP_TIMEOUTS = 60;

/** The clients of a run, as the liveness phase uses them. */
export interface FinishingClients {
  /** The number of operations in flight. */
  readonly open: number;
  /** Starts no further operation. */
  stop(): void;
  /** Tries a write until one succeeds. */
  probe(done: () => void): void;
}

/** An additional task that a healed cluster must complete. */
export interface FinalStep {
  /** Returns the condition under which the step is complete. */
  readonly begin: () => () => boolean;
  /** The message of the violation if it does not complete in time. */
  readonly failure: string;
}

/**
 * The liveness phase: heals all faults, then requires a leader, a write by a new client, each of `steps`, and the
 * same state on every member.
 */
export async function finish(
  world: World,
  faults: FaultInjector,
  clients: FinishingClients,
  steps: readonly FinalStep[] = [],
): Promise<void> {
  const { electionTimeoutMs } = world.plan;
  clients.stop();
  faults.healAll();
  let written = false;
  clients.probe(() => (written = true));
  if (!(await within(world, RECOVERY_TIMEOUTS * electionTimeoutMs, () => written && clients.open === 0)))
    return world.violate(
      'liveness',
      `no write succeeded within ${RECOVERY_TIMEOUTS} election timeouts of healing`,
    );
  for (const { begin, failure } of steps) {
    // Stop after a violation, because clients may still have calls in flight, and could not start new ones.
    if (world.violation !== null) return;
    if (!(await within(world, CATCH_UP_TIMEOUTS * electionTimeoutMs, begin())))
      return world.violate('liveness', failure);
  }
  await converge(world, () => faults.whyUnsettled());
}

/**
 * Requires all members to catch up and hold the same state. `whyUnsettled` returns any further reason to
 * wait, or null.
 */
export async function converge(world: World, whyUnsettled: () => string | null): Promise<void> {
  const { electionTimeoutMs } = world.plan;
  const settled = (): boolean => haveCaughtUp(world) && whyUnsettled() === null;
  if (!(await within(world, CATCH_UP_TIMEOUTS * electionTimeoutMs, settled)))
    return world.violate(
      'liveness',
      `not every member caught up after healing: ${[whyUnsettled() ?? [], describe(world)].flat().join('; ')}`,
    );
  compareStates(world);
}

/**
 * Runs the world for up to `ms`. Resolves with true if `condition` became true or a property was violated, and with
 * false if the time ran out.
 */
export async function within(world: World, ms: number, condition: () => boolean): Promise<boolean> {
  const held = await world.run(world.scheduler.nowMs + ms, condition);
  return held || world.violation !== null;
}

/** Members of the leader's configuration, except those whose disks are beyond repair. */
export function members<Process extends SimulatedProcess>(world: World<Process>): SimulatedNode<Process>[] {
  const configuration = world.leader?.process?.node?.status().configuration;
  if (configuration === undefined) return [];
  const ids: readonly string[] = membersOf(configuration);
  return world.nodes.filter(({ id, state }) => ids.includes(id) && state !== 'lost');
}

function haveCaughtUp(world: World): boolean {
  const status = world.leader?.process?.node?.status();
  if (status === undefined || status.configuration.outgoing.length > 0) return false;
  const applied = members(world).map((node) => node.process?.node?.status().applied);
  return applied.every((index) => index === status.last);
}

function compareStates(world: World): void {
  const hashes = new Map<string, string>();
  for (const node of members(world)) {
    const hash = node.digest();
    if (hash !== undefined) hashes.set(hash, `${hashes.get(hash) ?? ''} ${node.id}`);
  }
  if (hashes.size > 1)
    world.violate(
      'state-hash',
      `the members hold different states: ${[...hashes.values()].join(' against')}`,
    );
}

function describe(world: World): string {
  return world.nodes
    .map(({ id, state, process }) => {
      const status = process?.node?.status();
      return status === undefined
        ? `${id} ${state}`
        : `${id} ${status.role} applied ${status.applied} of ${status.last}`;
    })
    .join(', ');
}
