export const APIS = ['native', 'http', 'grpc', 'gateway', 'lines'] as const;
export type Api = (typeof APIS)[number];

/** The others answer the requests of a connection in order, so their clients open one for each concurrent call. */
export const MULTIPLEXED: readonly Api[] = ['native', 'grpc'];

export interface Target {
  readonly host: string;
  readonly port: number;
  readonly linePort: number;
  /** The built checkout whose client library is used. */
  readonly checkout: string;
  /** Of the client library. The other clients set no deadline and never retry. */
  readonly timeoutMs: number | undefined;
}

export interface Watcher {
  readonly onValue: (value: string) => void;
  /** Also called when the watch ends. */
  readonly onError: (error: unknown) => void;
}

export interface Lock {
  /** Renews the lease, unless the client does so by itself. */
  renew(): Promise<unknown>;
  isHeld(): Promise<boolean>;
}

/** The operations of loads and bystanders. Revisions are numbered as the client's API numbers them. */
export interface Client {
  get(key: string): Promise<string | undefined>;
  /** Returns the revision. */
  put(key: string, value: string): Promise<number>;
  watch(key: string, since: number, watcher: Watcher): void;
  /** Takes a free lock, which is a key on a lease. */
  lock(name: string, ttlMs: number): Promise<Lock>;
  /** Reads all keys with their values, and returns their number. */
  list(prefix: string): Promise<number>;
  deleteRange(prefix: string): Promise<unknown>;
  compact(revision: number): Promise<unknown>;
  defragment?(): Promise<unknown>;
  close(): unknown;
}

/** Runs the loop that reads a watch, which must not end. */
export function follow(watcher: Watcher, read: () => Promise<void>): void {
  read().then(() => watcher.onError(new Error('the watch ended')), watcher.onError);
}
