export const LEASE_MS = 10_000;

export type Json = null | boolean | number | string | Json[];

export interface Address {
  readonly host: string;
  readonly port: number;
}

export interface Settings {
  /** The position of this node in `addresses`. */
  readonly self: number;
  readonly addresses: readonly Address[];
  readonly dataDir: string;
  readonly bug: string | undefined;
}

export interface Operation {
  readonly f: string;
  readonly key: string;
  readonly value?: Json;
}

export type Outcome = { type: 'ok'; value?: Json } | { type: 'fail' | 'info'; error: string };

export interface Status {
  readonly isLeader: boolean;
  readonly term: number;
}

/** The methods that a server offers to clients and to other nodes. */
export type Methods = Record<string, (request: never) => unknown>;

export const ok = (value?: Json): Outcome => (value === undefined ? { type: 'ok' } : { type: 'ok', value });
export const fail = (error: string): Outcome => ({ type: 'fail', error });
export const unknown = (error: string): Outcome => ({ type: 'info', error });
