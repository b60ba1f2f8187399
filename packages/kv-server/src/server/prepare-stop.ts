import type { Clock, NodeId } from '@seaworthy/core';
import {
  pause,
  peerTimeoutsFor,
  within,
  type Departure,
  type Member,
  type PeerHooks,
} from '@seaworthy/replica/internal';

import type { KvService } from '../service/kv-service.ts';
import type { CompleteOptions } from './server-options.ts';

const PAUSE = 'pause-for-handover';
/** The longest time that the leader waits for the members' requests in flight. The whole stop may take only 8 s. */
const MAX_PAUSE_MS = 2250;
/** How long the leader then waits for its successor to take over. */
const TRANSFER_MS = 1000;
const RETRY_MS = 250;

interface Timing {
  readonly clock: Clock;
  readonly electionTimeoutMs?: number | undefined;
}

type Options = Timing & Pick<CompleteOptions, 'shutdownDelayMs' | 'shutdownWaitMs' | 'onWarning'>;

/** Adds the peer request by which a leader announces its handover. */
export function withHandover(hooks: PeerHooks, service: KvService): PeerHooks {
  const { facts, judge, onObjection } = hooks;
  const answer: PeerHooks['answer'] = async (question, from) => {
    if ((question as { ask?: unknown } | null)?.ask !== PAUSE) return await hooks.answer(question, from);
    if (from === service.leader) await service.handoverGate.close(from);
    return null;
  };
  return { facts, judge, onObjection, answer };
}

/**
 * Runs the first part of a stop, during which the server still serves. The server hands over its leadership, lets load
 * balancers notice that it is not ready, and waits until its cluster can do without it. This takes at most
 * `shutdownDelayMs` plus `shutdownWaitMs`.
 */
export async function prepareStop(
  member: Member<unknown>,
  service: KvService,
  { clock, electionTimeoutMs, shutdownDelayMs, shutdownWaitMs, onWarning }: Options,
): Promise<void> {
  const departure = member.depart();
  if (departure === null) return;
  const handOver = (): Promise<void> =>
    handOverPaused(member, service, { clock, electionTimeoutMs }, departure.successor);
  let isOver = false;
  let lastReason: string | null = null;
  const report = (reason: string): void => {
    if (reason !== lastReason) onWarning({ component: 'server', code: 'waiting', message: reason });
    lastReason = reason;
  };
  const prepare = async (): Promise<void> => {
    await Promise.all([departure.refresh().then(handOver), pause(clock, shutdownDelayMs)]);
    while (shutdownWaitMs > 0 && !isOver) {
      const reason = await attempt(departure, handOver);
      if (reason === null) break;
      report(reason);
      await pause(clock, RETRY_MS);
    }
    // Hand over again, because a leader that stopped meanwhile may have chosen this node as its successor.
    await handOver();
  };
  const isInTime = await within(clock, shutdownDelayMs + shutdownWaitMs, prepare());
  isOver = true;
  if (!isInTime && shutdownWaitMs > 0) {
    const message = `this node gave up waiting for a safe moment to stop after ${shutdownDelayMs + shutdownWaitMs} ms, and stops now; see --shutdown-wait-ms`;
    onWarning({ component: 'server', code: 'shutdown_wait_over', message });
  }
}

async function attempt(departure: Departure, handOver: () => Promise<void>): Promise<string | null> {
  await departure.refresh();
  if (departure.isScaledAway) await handOver();
  return await departure.attempt();
}

/** Transfers leadership while no member has a request in flight. */
async function handOverPaused(
  member: Member<unknown>,
  service: KvService,
  timing: Timing,
  successor: NodeId | undefined,
): Promise<void> {
  if (member.node === null || member.network === null || successor === undefined) return;
  await pauseMembers(member, service, timing);
  await within(timing.clock, TRANSFER_MS, member.node.transferLeadership(successor));
}

/** Runs a change of leader that an operator has asked for, while no member has a request in flight. */
export async function transferPaused(
  member: Member<unknown>,
  service: KvService,
  timing: Timing,
  transfer: () => Promise<boolean>,
): Promise<boolean> {
  await pauseMembers(member, service, timing);
  let isHandedOver = false;
  try {
    isHandedOver = await transfer();
    return isHandedOver;
  } finally {
    if (!isHandedOver) service.handoverGate.open();
  }
}

/**
 * Makes all members hold back requests until there is a new leader. This has an effect only on a leader that has a
 * possible successor.
 */
export async function pauseMembers(
  { node, network }: Member<unknown>,
  service: KvService,
  { clock, electionTimeoutMs }: Timing,
): Promise<void> {
  if (node === null || network === null) return;
  const { peers, voters } = node.status();
  const responsive = peers.filter(({ recentlyActive }) => recentlyActive);
  if (!responsive.some(({ id }) => voters.includes(id))) return;
  const addresses = responsive.flatMap(({ id }) => network.addressOf(id) ?? []);
  const pauseMs = Math.min(3 * peerTimeoutsFor(electionTimeoutMs).roundTripMs, MAX_PAUSE_MS);
  const paused = addresses.map((address) => network.ask(address, { ask: PAUSE }, pauseMs));
  await within(clock, pauseMs, Promise.allSettled([service.handoverGate.close(node.id, pauseMs), ...paused]));
}
