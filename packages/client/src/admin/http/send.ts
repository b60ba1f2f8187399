import type { Endpoint } from '../../system/endpoint.ts';
import type { ClientPorts, JsonAnswer, JsonRequest } from '../../system/ports.ts';
import { withTimeout, type TimeLimit } from '../../system/timeouts.ts';
import type { StickyConnection } from './sticky-connection.ts';

/** A request to the HTTP API. `path` follows `/v1/`, unless it begins with a slash. */
export interface HttpRequest extends Pick<JsonRequest, 'method' | 'body'> {
  readonly path: string;
  /** Asks for bytes in place of JSON, and accepts this many. */
  readonly maxRawBytes?: number;
}

export interface SendOptions extends Omit<TimeLimit, 'clock'> {
  /** Default: a new connection for this request alone. */
  readonly connection?: StickyConnection;
}

/** Sends one request to one server. Resolves with any response, errors included; rejects as {@link withTimeout} does. */
export function send(
  { clock, requestJson }: ClientPorts,
  endpoint: Endpoint,
  { method, path, body, maxRawBytes }: HttpRequest,
  { timeoutMs, signals, connection }: SendOptions,
): Promise<JsonAnswer> {
  const url = path.startsWith('/') ? `${endpoint}${path}` : `${endpoint}/v1/${path}`;
  return withTimeout(endpoint, { clock, timeoutMs, signals }, (signal) =>
    requestJson({ method, url, body, maxRawBytes, connection: connection?.signal }, signal),
  );
}
