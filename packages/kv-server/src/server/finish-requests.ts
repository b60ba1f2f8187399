import type { Clock } from '@seaworthy/core';
import { pause, within, type Member } from '@seaworthy/replica/internal';

import type { ClientApis } from '../api/listener/client-listener.ts';
import type { NativeApi } from '../api/native/native-api.ts';
import type { KvService } from '../service/kv-service.ts';
import { pauseMembers } from './prepare-stop.ts';
import type { CompleteOptions } from './server-options.ts';

/**
 * When each phase of a stop ends at the latest, counted from its start. A stop has 8 s, of which the handover takes 2.75 s at
 * most, or 4.25 s between distant members. A phase may use the time that the earlier ones have left.
 */
export const STOP_ENDS_MS = { work: 6000, requests: 6400, connections: 6700, storage: 7700 } as const;
/** How long clients are served after they were told to go elsewhere. */
const LEAVE_MS = 1500;
/** A connection that was used this recently may carry a request that would cross its close. */
const QUIET_MS = { usually: 250, atMost: 750 };
/** Open work that has not advanced for this long, or for an election timeout if that is longer, is not waited for. */
const STALLED_MS = 1500;
const CHECK_MS = 5;

export interface ServerParts {
  readonly member: Member<unknown>;
  readonly service: KvService;
  readonly native: NativeApi;
  readonly apis: ClientApis | null;
}

/**
 * The part of a stop that clients must not notice. etcd's clients do not retry a write that a server has refused, so
 * this server refuses nothing until it has handed over, and those clients have moved to other servers.
 * A request that takes several steps, such as a large deletion or a long list, would be left half done by a refusal too.
 */
export async function finishRequests(
  { member, service, native, apis }: ServerParts,
  { clock, electionTimeoutMs }: Pick<CompleteOptions, 'clock' | 'electionTimeoutMs'>,
): Promise<void> {
  const beganAt = clock.monotonicNow();
  const endsAt = beganAt + STOP_ENDS_MS.requests;
  // The election timeout tells how slow the network may be.
  const quietMs =
    electionTimeoutMs === undefined ? QUIET_MS.usually : Math.min(electionTimeoutMs / 2, QUIET_MS.atMost);
  const waitWhile = async (isNeeded: () => boolean, limitMs: number): Promise<void> => {
    const deadline = Math.min(endsAt, clock.monotonicNow() + limitMs);
    while (isNeeded() && clock.monotonicNow() < deadline) await pause(clock, CHECK_MS);
  };
  await pauseMembers(member, service, { clock, electionTimeoutMs });
  await member.handOver();
  // No successor took over, so this node carries out the requests that it has held back.
  if (service.leads) service.handoverGate.open();
  apis?.drain?.();
  const isHolding = (): boolean => service.handoverGate.isClosed && service.inFlight > 0;
  const idleMs = watchProgress({ member, service, apis }, clock);
  await waitWhile(() => {
    idleMs();
    return apis?.isDrained?.(quietMs) === false || isHolding();
  }, LEAVE_MS);
  const isAdvancing = (): boolean => idleMs() < Math.max(STALLED_MS, electionTimeoutMs ?? 0);
  const leftAt = clock.monotonicNow();
  // A node that has not recovered has begun no work, and needs the time to end its bootstrap.
  if (service.hasRecovered)
    await waitWhile(
      () => apis?.isWorkingSince?.(leftAt) === true && isAdvancing(),
      beganAt + STOP_ENDS_MS.work - leftAt,
    );
  service.refuseNew();
  await within(clock, Math.max(0, endsAt - clock.monotonicNow()), service.drained());
  // The client library moves to another node at its first refusal. A refusal is better than a close, because it
  // says that the write had no effect. A client whose request was held back during the handover sends its next
  // request only now.
  await waitWhile(() => native.wasUsedWithin(clock.monotonicNow() - beganAt + quietMs), quietMs);
}

/**
 * Returns a function that checks for progress and returns the time since the last progress. Progress is traffic
 * with a client, or entries being applied while this node has a write open. A stalled client and a write without a
 * majority produce neither.
 */
function watchProgress({ member, service, apis }: Omit<ServerParts, 'native'>, clock: Clock): () => number {
  let [traffic, applied] = [apis?.traffic, member.node?.status().applied];
  let advancedAt = clock.monotonicNow();
  let wasWriting = service.inFlight > 0;
  return () => {
    const [trafficNow, appliedNow] = [apis?.traffic, member.node?.status().applied];
    if (trafficNow !== traffic || (wasWriting && appliedNow !== applied)) advancedAt = clock.monotonicNow();
    [traffic, applied, wasWriting] = [trafficNow, appliedNow, service.inFlight > 0];
    return clock.monotonicNow() - advancedAt;
  };
}
