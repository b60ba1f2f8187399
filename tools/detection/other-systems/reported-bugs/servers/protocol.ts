export interface Address {
  readonly host: string;
  readonly port: number;
}

export interface Config {
  /** This node's position in `addresses`. */
  readonly index: number;
  readonly addresses: readonly Address[];
  readonly dataDir: string;
  readonly bug: string | undefined;
}

export interface Operation<Value = unknown> {
  readonly f: string;
  readonly key: string;
  readonly value: Value;
}

export interface Status {
  readonly isLeader: boolean;
  readonly term: number;
}

type Result = string | number | boolean | null | number[];

export type Answer = { type: 'ok'; value?: Result } | { type: 'fail' | 'info'; error: string };

export type Handlers = Readonly<Record<string, (request: never) => unknown>>;

/** How long a client may rely on a lock. */
export const LEASE_MS = 15_000;

export const ok = (value?: Result): Answer => ({ type: 'ok', ...(value !== undefined && { value }) });
export const fail = (error: string): Answer => ({ type: 'fail', error });
export const info = (error: string): Answer => ({ type: 'info', error });
