import type { Clock } from '@seaworthy/core';
import { pause, within, type Member } from '@seaworthy/replica/internal';

import type { ClientApis } from '../api/listener/client-listener.ts';
import type { NativeApi } from '../api/native/native-api.ts';
import type { KvService } from '../service/kv-service.ts';
import { pauseMembers } from './prepare-stop.ts';
import type { CompleteOptions } from './server-options.ts';

/**
 * The latest time at which each phase of a stop ends, counted from the start of the stop. A stop may take 8 s. The
 * handover takes at most 2.75 s of that, or 4.25 s between distant members. A phase may use any time that the earlier
 * phases have left over.
 */
export const STOP_ENDS_MS = { work: 6000, requests: 6400, connections: 6700, storage: 7700 } as const;
/** How long clients are served after they were told to go elsewhere. */
const LEAVE_MS = 1500;
/** A connection that was used this recently is not closed yet, because another request may already be on its way. */
const QUIET_MS = { usually: 250, atMost: 750 };
/**
 * The stop no longer waits for open work that has made no progress for this long, or for an election timeout if that is
 * longer.
 */
const STALLED_MS = 1500;
const CHECK_MS = 5;

export interface ServerParts {
  readonly member: Member<unknown>;
  readonly service: KvService;
  readonly native: NativeApi;
  readonly apis: ClientApis | null;
}

/**
 * Runs the part of a stop that clients must not notice. etcd's clients do not retry a write that a server has refused.
 * This server therefore refuses nothing until it has handed over its leadership and those clients have moved to other
 * servers. It also waits for requests that take several steps, such as a large deletion or a long list, because a
 * refusal would leave them half done.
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
  // Skip the wait on a node that has not recovered its data. Such a node has begun no work, and needs the time to end
  // its bootstrap.
  if (service.hasRecovered)
    await waitWhile(
      () => apis?.isWorkingSince?.(leftAt) === true && isAdvancing(),
      beganAt + STOP_ENDS_MS.work - leftAt,
    );
  service.refuseNew();
  await within(clock, Math.max(0, endsAt - clock.monotonicNow()), service.drained());
  // The client library moves to another node at its first refusal. A refusal is better than a closed connection,
  // because it tells the client that the write had no effect. So wait for further requests to refuse: a client whose
  // request was held back during the handover sends its next request only now.
  await waitWhile(() => native.wasUsedWithin(clock.monotonicNow() - beganAt + quietMs), quietMs);
}

/**
 * Returns a function that checks for progress and returns the time since the last progress. Progress means traffic with
 * a client, or entries being applied while this node has a write in flight. A stalled client causes neither, and nor
 * does a write that lacks a majority.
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
