export const LEASE_MS = 2000;

export interface Address {
  readonly host: string;
  readonly port: number;
}

export interface Settings {
  readonly self: number;
  readonly addresses: readonly Address[];
  readonly dataDir: string;
  readonly bug: string | undefined;
}

export interface Operation {
  readonly f: string;
  readonly key: string;
  readonly value?: unknown;
}

export type Outcome = { type: 'ok'; value?: unknown } | { type: 'fail' | 'info'; error: string };

export interface Status {
  readonly role: 'leader' | 'follower';
  readonly term: number;
}

/** Each method declares its own request type, which the transport does not check. */
export type Methods = Record<string, (body: never) => unknown>;
