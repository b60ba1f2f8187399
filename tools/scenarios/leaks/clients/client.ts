export const APIS = ['native', 'http', 'grpc', 'gateway', 'lines'] as const;
export type Api = (typeof APIS)[number];

/** One node, on loopback. */
export interface Target {
  readonly port: number;
  readonly linePort: number;
  /** The built checkout whose client library is used. */
  readonly checkout: string;
}

export interface Login {
  readonly user: string;
  readonly password: string;
}

/** Ends a watch or gives up a lock. */
export type End = () => unknown;

export interface Lease {
  put(key: string, value: string): Promise<unknown>;
  renew(): Promise<unknown>;
  revoke(): Promise<unknown>;
  /** Waits for the lock if the API has locks. Otherwise it puts a key on the lease, as a program would for a lock. */
  lock(name: string): Promise<End>;
}

/** What the load does through each API. */
export interface Client {
  get(key: string): Promise<unknown>;
  put(key: string, value: string): Promise<unknown>;
  list(prefix: string): Promise<unknown>;
  /** Resolves when the watch has begun. `onChange` is called for each message that has changes. */
  watch(key: string, onChange: () => void): Promise<End>;
  grant(ttlSeconds: number): Promise<Lease>;
  /** Leaves without ending its watches first. */
  close(): unknown;
}

/** Logs in. */
export type Connect = (target: Target, login: Login) => Promise<Client>;

/** The end of the range of all keys that begin with `prefix`. */
export function endOf(prefix: string): string {
  return prefix.slice(0, -1) + String.fromCharCode(prefix.charCodeAt(prefix.length - 1) + 1);
}
