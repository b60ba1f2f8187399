import type { ErrorCode } from '@seaworthy/client/wire';
import type { Settings } from '@seaworthy/kv-server';
import { INITIAL_SETTINGS } from '@seaworthy/kv-server/internal';

import type { AccessLoad } from '../../plan.ts';
import type { Permission } from './request.ts';

export interface User {
  readonly password: string | null;
  readonly roles: readonly string[];
}

export interface Token {
  readonly user: string;
  readonly endsAt: number;
  readonly isLogin: boolean;
}

export interface Item {
  readonly value: string;
  /** The id of the key's lease, or 0 if it has none. */
  readonly lease: number;
}

export interface Lease {
  readonly ttlMs: number;
  /** When the lease expires. Null until the next command that carries a time is applied. */
  readonly endsAt: number | null;
  /** Whether the lease was granted by an earlier cluster, before a restore or recovery. */
  readonly isInherited: boolean;
}

export interface Session {
  readonly owner: string | null;
  readonly usedAt: number;
  readonly floor: number;
  /** The answers that the client has not acknowledged, by sequence number. */
  readonly answers: ReadonlyMap<number, string>;
}

/** The store as the manual describes it, without revisions and history. The values in its maps are immutable. */
export interface State {
  readonly limits: Pick<AccessLoad, 'keyBytes' | 'capacities'>;
  settings: Settings;
  /** The log time. */
  time: number;
  isOn: boolean;
  isStrict: boolean;
  users: Map<string, User>;
  roles: Map<string, readonly Permission[]>;
  tokens: Map<string, Token>;
  /** Each alarm is a string that consists of its kind, a space and its member. */
  alarms: Set<string>;
  keys: Map<string, Item>;
  leases: Map<number, Lease>;
  /** Ordered from the least recently used session to the most recently used. */
  sessions: Map<number, Session>;
}

export function emptyState(limits: State['limits']): State {
  return {
    limits,
    settings: INITIAL_SETTINGS,
    time: 0,
    isOn: false,
    isStrict: false,
    users: new Map(),
    roles: new Map(),
    tokens: new Map(),
    alarms: new Set(),
    keys: new Map(),
    leases: new Map(),
    sessions: new Map(),
  };
}

export function copyOf(state: State): State {
  return {
    ...state,
    users: new Map(state.users),
    roles: new Map(state.roles),
    tokens: new Map(state.tokens),
    alarms: new Set(state.alarms),
    keys: new Map(state.keys),
    leases: new Map(state.leases),
    sessions: new Map(state.sessions),
  };
}

/** The keys that are attached to a lease, in key order. */
export function keysOfLease({ keys }: State, lease: number): string[] {
  return [...keys.keys()].filter((key) => lease !== 0 && keys.get(key)?.lease === lease).sort();
}

export function endLease(state: State, lease: number): void {
  for (const key of keysOfLease(state, lease)) state.keys.delete(key);
  state.leases.delete(lease);
}

/** Thrown when the model refuses a request. The request then has no effect. */
export class Refusal extends Error {
  readonly code: ErrorCode;

  constructor(code: ErrorCode) {
    super(code);
    this.code = code;
  }
}

export function refuseIf(condition: boolean, code: ErrorCode): asserts condition is false {
  if (condition) throw new Refusal(code);
}
