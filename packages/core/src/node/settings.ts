import { RaftError } from '../errors.ts';
import { MAX_TIMER_MS } from '../ports/clock.ts';
import { DEFAULT_LIMITS, type RaftConfig } from '../raft/config.ts';
import { configuration } from '../raft/configuration.ts';
import type { Restored } from '../raft/state.ts';
import { isNodeId, type Role } from '../raft/types.ts';
import type { ApplierPace } from './applier.ts';
import type { NodeOptions } from './types.ts';

const DEFAULT_HEARTBEAT_MS = 100;
const DEFAULT_ELECTION_TIMEOUT_MS = 500;

/** A node applies entries for at most a tenth of the election timeout before it yields to timers and messages. */
export function applierPaceOf({ clock, applyGate }: NodeOptions<unknown>, electionMs: number): ApplierPace {
  return { clock, applyGate, sliceMs: electionMs / 10 };
}

/** How long a tick takes, in milliseconds. */
export function tickMsOf({ heartbeatMs }: Pick<NodeOptions<unknown>, 'heartbeatMs'>): number {
  return (heartbeatMs ?? DEFAULT_HEARTBEAT_MS) / DEFAULT_LIMITS.heartbeatTicks;
}

/**
 * The number of ticks to run after `passedMs`. The timers of a busy process fire late. A leader makes up for the ticks
 * that it missed, because otherwise the delays of five ticks would add up before each heartbeat. Other roles run only
 * one tick, which gives their leader more time, because they may not have read its latest messages yet.
 */
export function ticksDue(role: Role, passedMs: number, tickMs: number): number {
  if (role !== 'leader') return 1;
  return Math.min(Math.max(1, Math.floor(passedMs / tickMs)), DEFAULT_LIMITS.heartbeatTicks);
}

/** Derives the protocol's configuration from the options. Fails with `invalid_argument`. */
export function raftConfigOf(options: NodeOptions<unknown>): RaftConfig {
  check(options);
  const tickMs = tickMsOf(options);
  const electionMs = options.electionTimeoutMs ?? DEFAULT_ELECTION_TIMEOUT_MS;
  const electionTicks = Math.max(DEFAULT_LIMITS.heartbeatTicks + 1, Math.round(electionMs / tickMs));
  return {
    ...DEFAULT_LIMITS,
    id: options.id,
    bootstrap: configuration(options.voters, [], options.addresses),
    seed: options.random.uint32(),
    electionTicks,
    maxAppendBytes: options.maxAppendBytes ?? DEFAULT_LIMITS.maxAppendBytes,
    maxUncommittedBytes: options.maxUncommittedBytes ?? DEFAULT_LIMITS.maxUncommittedBytes,
    keepEntries: options.keepEntries ?? DEFAULT_LIMITS.keepEntries,
    maxLogMemoryBytes: options.maxLogMemoryBytes ?? DEFAULT_LIMITS.maxLogMemoryBytes,
    keepEntriesForSlow: options.keepEntriesForSlow ?? DEFAULT_LIMITS.keepEntriesForSlow,
    forward: options.forwardProposals ?? false,
    leaseMs:
      options.leases === undefined ? null : leaseMs(options.leases.maxClockDrift, electionTicks, tickMs),
    removedLeader: options.removedLeader ?? DEFAULT_LIMITS.removedLeader,
  };
}

/**
 * The length of a lease. It must end before a follower's election timeout, even if the follower's clock runs too fast
 * and the leader's clock too slow. The first tick after a heartbeat may come at once, and so does not count. Timers may
 * work in whole milliseconds, as in Node.js. Such timers round the length of a tick down, and can also fire up to one
 * millisecond early.
 */
export function leaseMs(drift: number, electionTicks: number, tickMs: number): number {
  const leastTickMs = tickMs < 1 ? tickMs : Math.floor(tickMs);
  return (((electionTicks - 1) * leastTickMs - 1) * (1 - drift)) / (1 + drift);
}

function check(options: NodeOptions<unknown>): void {
  const { id, voters, addresses = {}, heartbeatMs, electionTimeoutMs, leases } = options;
  if (!isNodeId(id)) throw invalid(`not a node id: ${JSON.stringify(id)}`);
  for (const voter of voters) if (!isNodeId(voter)) throw invalid(`not a node id: ${JSON.stringify(voter)}`);
  if (new Set(voters).size !== voters.length) throw invalid(`a voter is named twice in ${voters.join(', ')}`);
  for (const [name, address] of Object.entries(addresses))
    if (!voters.some((voter) => voter === name) || address === '')
      throw invalid(
        `expected addresses of voters, got ${JSON.stringify(address)} for ${JSON.stringify(name)}`,
      );
  for (const [name, value] of Object.entries({ heartbeatMs, electionTimeoutMs }))
    if (value !== undefined && !(value > 0 && value <= MAX_TIMER_MS))
      throw invalid(`expected ${name} to be milliseconds above 0 and up to ${MAX_TIMER_MS}, got ${value}`);
  if (leases !== undefined && !(leases.maxClockDrift >= 0 && leases.maxClockDrift < 1))
    throw invalid(`expected leases.maxClockDrift from 0 to below 1, got ${leases.maxClockDrift}`);
}

/**
 * Fails with `invalid_argument` if the stored data contains no membership, and the option `voters` lists only other
 * nodes.
 */
export function checkMembership(
  { id, voters }: Pick<NodeOptions<unknown>, 'id' | 'voters'>,
  { snapshot, omitted, entries }: Restored,
): void {
  if (voters.length === 0 || voters.includes(id)) return;
  if (snapshot !== null || entries.some(({ kind }) => kind === 'configuration')) return;
  if ((omitted?.configurations ?? []).length > 0) return;
  throw invalid(
    `${id} is not among the voters ${voters.join(', ')}; a node that will be added needs an empty list`,
  );
}

function invalid(message: string): RaftError {
  return new RaftError('invalid_argument', message);
}

const DEFAULT_MAX_UNAPPLIED_BYTES = 64 * 1024 * 1024;

export function maxUnappliedBytesOf(options: Pick<NodeOptions<unknown>, 'maxUnappliedBytes'>): number {
  return options.maxUnappliedBytes ?? DEFAULT_MAX_UNAPPLIED_BYTES;
}
