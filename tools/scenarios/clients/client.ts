// The same operations through each of the server's five APIs, for the scenarios `bystander` and `leaks`.
import { HttpClient } from '@seaworthy/test-support/clients';

export const APIS = ['native', 'http', 'grpc', 'gateway', 'lines'] as const;
export type Api = (typeof APIS)[number];

export interface Login {
  readonly user: string;
  readonly password: string;
}

/** A node, and how to connect to it. */
export interface Target {
  readonly host: string;
  readonly port: number;
  readonly linePort: number;
  /** The built checkout whose client library is used. */
  readonly checkout: string;
  /** Options of the client library. The other clients set no deadline and never retry. */
  readonly library: {
    readonly discover?: boolean;
    readonly timeoutMs?: number | undefined;
    readonly attemptTimeoutMs?: number;
  };
  /** Whether the library's lists leave keys and values as bytes. */
  readonly listsRaw?: boolean;
  /** Whether a follower is asked to forward HTTP requests, instead of redirecting them. */
  readonly passesOn?: boolean;
  /** Whether all requests of the line protocol share a connection. Otherwise each concurrent call has its own. */
  readonly pipelines?: boolean;
}

export interface Watcher {
  /** The revision to begin at. Default: the next one. */
  readonly since?: number;
  readonly onValue: (value: string) => void;
  /** Also called when the watch ends. */
  readonly onError: (error: unknown) => void;
}

/** Ends a watch. */
export type Unwatch = () => unknown;

export interface Lock {
  /** Renews the lock's lease, unless the client does that automatically. */
  renew(): Promise<unknown>;
  isHeld(): Promise<boolean>;
  release(): Promise<unknown>;
}

export interface Lease {
  put(key: string, value: string): Promise<unknown>;
  renew(): Promise<unknown>;
  revoke(): Promise<unknown>;
  /** Waits for the lock if the API has locks. Otherwise it puts a key on the lease, as a program would for a lock. */
  lock(name: string): Promise<Lock>;
}

/** Revisions are numbered as the client's API numbers them. */
export interface Client {
  get(key: string): Promise<string | undefined>;
  /** Returns the revision of the write. */
  put(key: string, value: string): Promise<number>;
  /** Reads all keys with their values, and returns their number. */
  list(prefix: string): Promise<number>;
  /** Resolves when the watch has begun. A client has at most one watch of a key. */
  watch(key: string, watcher: Watcher): Promise<Unwatch>;
  grant(ttlMs: number): Promise<Lease>;
  /** Takes a lock on a lease of its own. */
  lock(name: string, ttlMs: number): Promise<Lock>;
  deleteRange(prefix: string): Promise<unknown>;
  compact(revision: number): Promise<unknown>;
  defragment?(): Promise<unknown>;
  /** Disconnects without ending the client's watches first. */
  close(): unknown;
}

export type Connect<Connected = Client> = (target: Target, login?: Login) => Connected | Promise<Connected>;

/** If a login is given, it is sent with each request. */
export function httpTo({ host, port, passesOn }: Target, login?: Login): HttpClient {
  return new HttpClient(`${host}:${port}`, {
    ...(passesOn && { 'seaworthy-pass-on': 'true' }),
    ...(login && { authorization: basic(login) }),
  });
}

export function basic({ user, password }: Login): string {
  return `Basic ${btoa(`${user}:${password}`)}`;
}
