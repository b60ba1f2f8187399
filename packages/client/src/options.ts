import { platform } from '#platform';

import { invalidArgument, SeaworthyError } from './errors.ts';
import { checkInterceptors, type ClientInterceptor } from './system/interceptor.ts';
import type { Backoff } from './system/backoff.ts';
import { systemClock } from './system/clock.ts';
import { isClusterUrl, parseClusterUrl, type ClusterUrl } from './system/cluster-url.ts';
import { parseEndpoints, schemeOfAll, type Endpoint, type Scheme } from './system/endpoint.ts';
import { jsonFetcher } from './system/fetch-json.ts';
import type {
  ClientClock,
  ClientPorts,
  ClientRandom,
  ConnectSocket,
  FetchJson,
  RequestJson,
} from './system/ports.ts';
import { systemRandom } from './system/random.ts';
import { securityOf, type ClientTlsOptions, type Credentials } from './system/security.ts';
import type { ClientTracer } from './system/tracing.ts';
import { ANY, FLAG, optionsCheck, SIGNAL, type Rules } from './system/check-options.ts';

/** How a client is set up. All times are in milliseconds. */
export interface ClientOptions extends Credentials {
  /**
   * Servers of one cluster, as `host:port` or `http://host:port`, in a list or separated by commas. One server is
   * enough. If one begins with `https://`, all use TLS, and `http://` is refused.
   */
  readonly endpoints: readonly string[] | string;
  /** Another name for `user`. */
  readonly username?: string | undefined;
  /** The TLS options. With them, all endpoints use TLS, and `http://` is refused. */
  readonly tls?: ClientTlsOptions | undefined;
  /**
   * How long a call may take, retries included; Infinity for no limit. Default: 5000, and up to two minutes while a slow
   * link is transferring a long message.
   */
  readonly timeoutMs?: number | undefined;
  /**
   * If a server neither sends nor accepts a byte for this long, the client tries another one. A distant server gets
   * more time, and so does each further attempt. Default 1000.
   */
  readonly attemptTimeoutMs?: number | undefined;
  /**
   * Whether writes belong to a session, so that they can be retried without being applied twice. Default true. Without
   * a session, a write whose answer is lost fails with `outcome_unknown` and is never retried.
   */
  readonly session?: boolean | undefined;
  /** Whether addresses that servers advertise may be used, besides `endpoints`. Default true. */
  readonly discover?: boolean | undefined;
  /**
   * The maximum number of calls that may be open at a time. Further calls fail with `busy`. Renewals of leases that share
   * a request count as one call. Default 65536.
   */
  readonly maxPending?: number | undefined;
  /** The delays between failed attempts to find a server. By default they grow from 25 ms to 150 ms. */
  readonly backoff?: Partial<Backoff> | undefined;
  /**
   * An OpenTelemetry tracer, such as `trace.getTracer('app')` of `@opentelemetry/api`. It records each call, and
   * servers that were started with `--trace-url` record their part of the call too. Default: nothing is recorded.
   */
  readonly tracer?: ClientTracer | undefined;
  /** Functions that wrap each call, once for all its retries. The first is the outermost. Default: none. */
  readonly interceptors?: readonly ClientInterceptor[] | undefined;
  /** Closes the client when aborted. */
  readonly signal?: AbortSignal | undefined;
  /** Default: the computer's clock. */
  readonly clock?: ClientClock | undefined;
  /** Default: `Math.random`. */
  readonly random?: ClientRandom | undefined;
  /** Default: a WebSocket of the `ws` package or, in a browser, the built-in WebSocket. */
  readonly connectSocket?: ConnectSocket | undefined;
  /** Fetches a server's status. Default: Node's HTTP client. */
  readonly fetchJson?: FetchJson | undefined;
  /**
   * Sends the requests for members, access control and backups. Default: Node's HTTP client. If `fetchJson` is replaced
   * and this option is not, those requests fail.
   */
  readonly requestJson?: RequestJson | undefined;
}

/** The options that go with a URL. */
export type ConnectOptions = Omit<ClientOptions, 'endpoints'>;

/** The options of one call. */
export interface CallOptions {
  /** Ends the wait. A write that was sent may still take effect: see the error's `outcome`. */
  readonly signal?: AbortSignal | undefined;
  /** How long the call may take in milliseconds, retries included; Infinity for no limit. Default: the client's. */
  readonly timeoutMs?: number | undefined;
}

export interface GetOptions extends CallOptions {
  /**
   * `linearizable` (the default) sees every write that was acknowledged before the read. `serializable` reads one
   * server's own store, which may be stale, but does not need a majority.
   */
  readonly consistency?: 'linearizable' | 'serializable' | undefined;
  /** With `serializable`: the server to read from. Default: any. */
  readonly endpoint?: string | undefined;
  /** Reads the store as it was at this revision. Default: the current one. */
  readonly revision?: number | undefined;
}

export const CALL_RULES: Rules<CallOptions> = { timeoutMs: ANY, signal: SIGNAL };
const READ_RULES: Rules<Omit<GetOptions, 'revision'>> = { ...CALL_RULES, consistency: ANY, endpoint: ANY };
export const GET_RULES: Rules<GetOptions> = { ...READ_RULES, revision: ANY };
export const checkCallOptions = optionsCheck<CallOptions>(CALL_RULES);
export const checkReadOptions = optionsCheck<Omit<GetOptions, 'revision'>>(READ_RULES);
export const checkGetOptions = optionsCheck<GetOptions>(GET_RULES);

/** Options with every default in place. */
export interface Settings {
  readonly endpoints: readonly Endpoint[];
  /** The scheme for endpoints that name none. */
  readonly scheme: Scheme;
  readonly timeoutMs: number;
  /** How many times `timeoutMs` restarts during a slow transfer. It is 0 if the caller has set `timeoutMs`. */
  readonly extensions: number;
  readonly attemptTimeoutMs: number;
  readonly session: boolean;
  readonly discover: boolean;
  readonly maxPending: number;
  readonly backoff: Backoff;
  readonly tracer: ClientTracer | undefined;
  readonly interceptors: readonly ClientInterceptor[];
  readonly ports: ClientPorts;
}

/** The longest delay that a Node.js timer supports. */
export const MAX_TIMER_MS = 2_147_483_647;

/** With this many extensions, the default timeout lasts two minutes. */
const MAX_EXTENSIONS = 23;
const DEFAULT_ENDPOINT = '127.0.0.1:7400';

const checkClientOptions = optionsCheck<ClientOptions>({
  endpoints: ANY,
  user: ANY,
  username: ANY,
  password: ANY,
  token: ANY,
  tls: ANY,
  timeoutMs: ANY,
  attemptTimeoutMs: ANY,
  session: FLAG,
  discover: FLAG,
  maxPending: ANY,
  backoff: ANY,
  tracer: ANY,
  interceptors: ANY,
  signal: SIGNAL,
  clock: ANY,
  random: ANY,
  connectSocket: ANY,
  fetchJson: ANY,
  requestJson: ANY,
});
const checkTlsOptions = optionsCheck<ClientTlsOptions>({ ca: ANY, cert: ANY, key: ANY });
const checkBackoff = optionsCheck<Backoff>({ initialMs: ANY, maxMs: ANY });

/** Merges the arguments of `connect` or `createClient` into one object, and refuses options that would have no effect. */
export function clientOptionsOf(
  method: string,
  target: ClientOptions | ClusterUrl = DEFAULT_ENDPOINT,
  more?: ConnectOptions,
): ClientOptions {
  checkClientOptions(method, more);
  const options = isClusterUrl(target)
    ? withUrl(target, { ...more })
    : more
      ? { ...target, ...more }
      : target;
  if (typeof options === 'object' && options !== null) checkClientOptions(method, options);
  // Options without `endpoints`, such as `{ host, port }`, are refused. Using the default endpoint would connect to the
  // wrong cluster.
  if (typeof options?.endpoints !== 'string' && !Array.isArray(options?.endpoints))
    throw invalidArgument(`expected a URL, or options with endpoints such as '${DEFAULT_ENDPOINT}'`);
  const { tls, backoff, username, user } = options;
  if ((tls as unknown) !== true) checkTlsOptions(`${method}'s tls`, tls);
  checkBackoff(`${method}'s backoff`, backoff);
  if (username === undefined) return options;
  if (user !== undefined && user !== username) throw invalidArgument('expected either user or username');
  return { ...options, user: username };
}

function withUrl(url: ClusterUrl, options: Partial<ClientOptions>): ClientOptions {
  const { endpoints, credentials } = parseClusterUrl(url);
  if (options.endpoints !== undefined) throw invalidArgument('expected either a URL or endpoints');
  if (credentials !== null && (options.user ?? options.username ?? options.password) !== undefined)
    throw invalidArgument('expected a user and a password either in the URL or in the options');
  return { ...options, ...credentials, endpoints };
}

export function resolveOptions(options: ClientOptions): Settings {
  const initialMs = checkMs('backoff.initialMs', options.backoff?.initialMs ?? 25);
  const maxMs = checkMs('backoff.maxMs', options.backoff?.maxMs ?? 150);
  if (initialMs > maxMs) throw invalidArgument('expected backoff.initialMs to be at most backoff.maxMs');
  const maxPending = options.maxPending ?? 65_536;
  if (!Number.isSafeInteger(maxPending) || maxPending < 1)
    throw invalidArgument(`expected maxPending to be a whole number from 1, got ${maxPending}`);
  const security = securityOf(options);
  const requestJson = platform.jsonRequests(security);
  const endpoints = parseEndpoints(options.endpoints, options.tls !== undefined);
  return {
    endpoints,
    scheme: schemeOfAll(endpoints),
    timeoutMs: checkTimeout(options.timeoutMs ?? 5000),
    extensions: options.timeoutMs === undefined ? MAX_EXTENSIONS : 0,
    attemptTimeoutMs: checkMs('attemptTimeoutMs', options.attemptTimeoutMs ?? 1000),
    session: options.session ?? true,
    discover: options.discover ?? true,
    maxPending,
    backoff: { initialMs, maxMs },
    tracer: options.tracer,
    interceptors: checkInterceptors(options.interceptors),
    ports: {
      clock: options.clock ?? systemClock,
      random: options.random ?? systemRandom,
      connectSocket: options.connectSocket ?? platform.webSockets(options.clock ?? systemClock, security),
      fetchJson: options.fetchJson ?? jsonFetcher(requestJson),
      // A caller that has replaced `fetchJson` does not expect real HTTP requests to be sent through `requestJson`.
      requestJson: options.requestJson ?? (options.fetchJson === undefined ? requestJson : noRequestJson),
    },
  };
}

function noRequestJson(): Promise<never> {
  const text = 'calls on members need the option requestJson when fetchJson is replaced';
  return Promise.reject(new SeaworthyError('unsupported', text));
}

/** Throws `invalid_argument` for an unknown consistency, and for an endpoint on a linearizable read. */
export function isSerializable({ consistency = 'linearizable', endpoint }: GetOptions): boolean {
  if (consistency !== 'linearizable' && consistency !== 'serializable')
    throw invalidArgument(
      `expected consistency to be linearizable or serializable, got ${JSON.stringify(consistency)}`,
    );
  if (consistency === 'linearizable' && endpoint !== undefined)
    throw invalidArgument('only a serializable read can be sent to a specific endpoint');
  return consistency === 'serializable';
}

/** Validates a timeout, which may also be Infinity. */
export function checkTimeout(timeoutMs: number): number {
  return timeoutMs === Infinity ? timeoutMs : checkMs('timeoutMs', timeoutMs);
}

function checkMs(name: string, value: number): number {
  if (typeof value !== 'number' || !(value > 0 && value <= MAX_TIMER_MS))
    throw invalidArgument(
      `expected ${name} to be milliseconds above 0 and up to ${MAX_TIMER_MS}, got ${value}`,
    );
  return value;
}
