import type { Settings } from '../../options.ts';
import type { Endpoint } from '../../system/endpoint.ts';
import type { JsonAnswer } from '../../system/ports.ts';
import type { TimeLimit } from '../../system/timeouts.ts';
import { failover } from '../http/failover.ts';
import { send } from '../http/send.ts';
import { MEMBERS_PATH } from './changes.ts';
import type { Member } from './member.ts';

/** What a member says of itself, as a server at `endpoint` passed it on. */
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
  /** Whether a server asked the member in vain. Otherwise nobody asked it. */
  readonly isUnresponsive: boolean;
}

/** Enough to meet each of seven servers behind a balancer that picks by chance, in all but one of 10,000 cases. */
const MAX_ATTEMPTS = 60;
/** One server may be cut off itself. A member counts as silent when two say so, or when the answers of one are so many. */
const MAX_UNREACHABLE_REPORTS = 8;
/** Without any events, which would only make the answer long. */
const OWN_REPORT_PATH = `/v1/look?since=${Number.MAX_SAFE_INTEGER}`;

interface Body {
  readonly status?: { readonly node?: unknown; readonly applied?: unknown };
  readonly conditions?: unknown;
  readonly code?: unknown;
  readonly error?: unknown;
  readonly askedBy?: unknown;
}

/** Asks the endpoints how a member is. Each attempt has a new connection, which a balancer may lead to another server. */
export async function fetchRelayedStatus(
  { endpoints, ports, attemptTimeoutMs }: Settings,
  { id, name }: Member,
  timeoutMs: number,
  signals: TimeLimit['signals'],
): Promise<RelayedStatus | NoStatus> {
  if (name === '') return { failure: `${id} has not been started yet`, isUnresponsive: true };
  const { clock } = ports;
  const endsAt = clock.monotonicNow() + timeoutMs;
  const get = (endpoint: Endpoint, path: string): Promise<JsonAnswer> => {
    // The server that is asked waits a second for the member.
    const leftMs = Math.max(1, Math.min(1.5 * attemptTimeoutMs, endsAt - clock.monotonicNow()));
    return send(ports, endpoint, { method: 'GET', path }, { timeoutMs: leftMs, signals });
  };
  const reporters: unknown[] = [];
  let failure = `no endpoint tells the status of ${id}`;
  let path = `${MEMBERS_PATH}/${encodeURIComponent(id)}/status`;
  let attempts = 0;
  return await failover<RelayedStatus | NoStatus>({
    endpoints: () => endpoints,
    attempt: async (endpoint) => {
      const began = clock.monotonicNow();
      const isConfirmed = new Set(reporters).size > 1 || reporters.length >= MAX_UNREACHABLE_REPORTS;
      if (isConfirmed || attempts++ >= MAX_ATTEMPTS || began >= endsAt)
        return { failure, isUnresponsive: reporters.length > 0 };
      const { status, conditions, code, error, askedBy } = ((await get(endpoint, path)).body ?? {}) as Body;
      if (status?.node === id && typeof status.applied === 'number') {
        const [tookMs, answeredAt] = [clock.monotonicNow() - began, Date.now()];
        return {
          endpoint,
          status,
          conditions: Array.isArray(conditions) ? conditions : [],
          tookMs,
          answeredAt,
        };
      }
      // A server of an earlier release tells only of itself, so the client asks until the member itself answers.
      if (code === 'not_found') path = OWN_REPORT_PATH;
      if (code === 'node_unreachable') {
        failure = String(error);
        reporters.push(askedBy);
      }
      return undefined;
    },
    onFailure: (error) => {
      if (error.code !== 'unavailable') throw error;
    },
  });
}
