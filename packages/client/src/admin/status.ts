import type { SeaworthyError } from '../errors.ts';
import { statusUrl, type Endpoint } from '../system/endpoint.ts';
import type { ClientPorts } from '../system/ports.ts';
import { withTimeout, type TimeLimit } from '../system/timeouts.ts';
import { JsonFields } from './http/json-fields.ts';

/** One server's status. Log positions are indices, with 0 for none. */
export interface ServerStatus {
  readonly endpoint: string;
  readonly reachable: true;
  readonly node: string;
  readonly role: string;
  readonly term: number;
  readonly leader: string | null;
  readonly commit: number;
  readonly applied: number;
  readonly last: number;
}

/** A server that did not return its status. */
export interface UnreachableServer {
  readonly endpoint: string;
  readonly reachable: false;
  readonly error: SeaworthyError;
}

export type EndpointStatus = ServerStatus | UnreachableServer;

/** Fetches one server's status. Rejects with `unavailable`, `protocol` or `aborted`. */
export async function fetchStatus(
  endpoint: Endpoint,
  { clock, fetchJson }: ClientPorts,
  timeoutMs: number,
  signals: TimeLimit['signals'],
): Promise<ServerStatus> {
  const time = { clock, timeoutMs, signals };
  const body = await withTimeout(endpoint, time, (signal) => fetchJson(statusUrl(endpoint), signal));
  return readStatus(endpoint, body);
}

export function readStatus(endpoint: Endpoint, body: unknown): ServerStatus {
  const status = new JsonFields(endpoint, 'the status', body);
  return {
    endpoint,
    reachable: true,
    node: status.text('node'),
    role: status.text('role'),
    term: status.whole('term'),
    leader: status.textOrNull('leader'),
    commit: status.whole('commit'),
    applied: status.whole('applied'),
    last: status.whole('last'),
  };
}
