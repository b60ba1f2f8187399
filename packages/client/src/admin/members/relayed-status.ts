import type { Settings } from '../../options.ts';
import type { Endpoint } from '../../system/endpoint.ts';
import type { TimeLimit } from '../../system/timeouts.ts';
import { tooOld } from '../http/error-response.ts';
import { failover } from '../http/failover.ts';
import { HedgedRequests } from '../http/hedged-requests.ts';
import { MEMBERS_PATH } from './changes.ts';
import type { Member } from './member.ts';

/** A member's status, as relayed by the server at `endpoint`. */
export interface RelayedStatus {
  readonly endpoint: Endpoint;
  readonly status: object;
  readonly conditions: readonly unknown[];
  readonly tookMs: number;
  /** Milliseconds since 1970. */
  readonly answeredAt: number;
}

export interface NoStatus {
  readonly failure: string;
  /** Whether a server tried to reach the member and failed. If false, no server tried. */
  readonly isUnresponsive: boolean;
}

/**
 * Enough attempts to reach a given one of seven servers behind a load balancer that picks at random, in all but one of
 * 10,000 cases.
 */
const MAX_ATTEMPTS = 60;
/**
 * A single report that a member is unreachable is not enough, because the reporting server may itself be cut off. A
 * member counts as unresponsive once two servers have reported it, or one server has reported it this many times.
 */
const MAX_UNREACHABLE_REPORTS = 8;

interface Body {
  readonly status?: { readonly node?: unknown; readonly applied?: unknown };
  readonly conditions?: unknown;
  readonly code?: unknown;
  readonly error?: unknown;
  readonly askedBy?: unknown;
}

/**
 * Fetches a member's status through the endpoints. Each attempt opens a new connection, which a
 * balancer may route to another server.
 */
export async function fetchRelayedStatus(
  { endpoints, ports, attemptTimeoutMs }: Settings,
  { id, name }: Member,
  timeoutMs: number,
  signals: TimeLimit['signals'],
): Promise<RelayedStatus | NoStatus> {
  if (name === '') return { failure: `${id} has not been started yet`, isUnresponsive: true };
  const { clock } = ports;
  const endsAt = clock.monotonicNow() + timeoutMs;
  // Allow extra time, because the relaying server waits one second for a member that is down.
  const requests = new HedgedRequests(ports, 1.5 * attemptTimeoutMs, signals);
  const reporters: unknown[] = [];
  let failure = `no endpoint returns the status of ${id}`;
  const path = `${MEMBERS_PATH}/${encodeURIComponent(id)}/status`;
  let attempts = 0;
  return await failover<RelayedStatus | NoStatus>({
    endpoints: () => endpoints,
    attempt: async (next) => {
      const began = clock.monotonicNow();
      const isConfirmed = new Set(reporters).size > 1 || reporters.length >= MAX_UNREACHABLE_REPORTS;
      if (isConfirmed || attempts++ >= MAX_ATTEMPTS || began >= endsAt)
        return { failure, isUnresponsive: reporters.length > 0 };
      const { endpoint, answer, tookMs } = await requests.get(next, path, endsAt - began);
      const { status, conditions, code, error, askedBy } = (answer.body ?? {}) as Body;
      if (status?.node === id && typeof status.applied === 'number') {
        return {
          endpoint,
          status,
          conditions: Array.isArray(conditions) ? conditions : [],
          tookMs,
          answeredAt: Date.now(),
        };
      }
      if (code === 'not_found')
        return { failure: tooOld(endpoint, 'the status of other members').message, isUnresponsive: false };
      if (code === 'node_unreachable') {
        failure = String(error);
        reporters.push(askedBy);
      }
      return undefined;
    },
    onFailure: (error) => {
      if (error.code !== 'unavailable') throw error;
    },
  }).finally(() => requests.close());
}
