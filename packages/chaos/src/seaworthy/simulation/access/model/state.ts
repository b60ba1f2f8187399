import type { ErrorCode } from '@seaworthy/client/wire';
import { INITIAL_SETTINGS, type Settings } from '@seaworthy/kv-server';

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
  /** 0 for none. */
  readonly lease: number;
}

export interface Lease {
  readonly ttlMs: number;
  /** Null until the next command that carries a time. */
  readonly endsAt: number | null;
  /** Whether the cluster that this one was restored or recovered from granted it. */
  readonly isInherited: boolean;
}

export interface Session {
  readonly owner: string | null;
  readonly usedAt: number;
  readonly floor: number;
  /** The answers that the client has not acknowledged, by sequence number. */
  readonly answers: ReadonlyMap<number, string>;
}

/** The store as the manual describes it, without revisions and history. The values in its maps never change. */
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
  /** Each is a kind and a member, with a space between them. */
  alarms: Set<string>;
  keys: Map<string, Item>;
  leases: Map<number, Lease>;
  /** The one that was used least recently first. */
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

/** The keys that are attached to a lease, in their order. */
export function keysOfLease({ keys }: State, lease: number): string[] {
  return [...keys.keys()].filter((key) => lease !== 0 && keys.get(key)?.lease === lease).sort();
}

export function endLease(state: State, lease: number): void {
  for (const key of keysOfLease(state, lease)) state.keys.delete(key);
  state.leases.delete(lease);
}

/** The model refuses a request, which then has no effect. */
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
