import type { Settings } from '@seaworthy/kv-server';

import { dropTokens, makeChange } from './accounts.ts';
import { describeRole, describeToken, describeUser, list, ok } from './answers.ts';
import { isWrite, type Credential, type Inspection, type Request, type Write } from './request.ts';
import { authorise, userOf } from './rights.ts';
import { copyOf, endLease, Refusal, refuseIf, type Session, type State } from './state.ts';
import { actionsOf, checkAlarms, Execution } from './transactions.ts';

/** The values that the servers chose when they logged a request. */
export interface Choices {
  /** Whether the command carries a time. Every command does, unless a follower forwarded it. */
  readonly isTimed: boolean;
  /** The id of a new session. */
  readonly session: number;
  /** The id of a new token or login. */
  readonly token: string;
  /** The user of a session that is opened while access control is off. */
  readonly owner: string | null;
}

export const NO_CHOICES: Choices = { isTimed: false, session: 0, token: '', owner: null };

/** The answer to a request, and the state after it. */
export interface Result {
  readonly answer: string;
  readonly state: State;
}

/** What the store must answer in `state`. This function and the next three never change the state that they are given. */
export function execute(state: State, credential: Credential, request: Request, choices: Choices): Result {
  return attempt(state, (next) => {
    refuseIf(
      'name' in request && request.name.length > state.limits.keyBytes && isKeyed(request),
      'key_too_long',
    );
    authorise(state, credential, request);
    if (isWrite(request)) return writeOnce(next, request, choices);
    return ok(...perform(next, credential, request, choices));
  });
}

/** The state at the start of a command with the given log time. A forwarded command has the time 0. */
export function advance(state: State, time: number): State {
  const next = { ...copyOf(state), time: Math.max(state.time, time) };
  for (const [id, { usedAt }] of state.sessions)
    if (next.time - usedAt > state.settings.sessionTtlMs) next.sessions.delete(id);
  dropTokens(next, ({ endsAt, isLogin }) => !isLogin && endsAt <= next.time);
  for (const [id, lease] of time === 0 ? [] : state.leases) {
    if (lease.endsAt === null) next.leases.set(id, { ...lease, endsAt: next.time + lease.ttlMs });
    else if (lease.endsAt <= next.time) endLease(next, id);
  }
  return next;
}

export function withSettings(state: State, settings: Settings): State {
  return { ...state, settings, sessions: new Map([...state.sessions].slice(-settings.maxSessions)) };
}

/** The first state of a cluster that was restored or recovered: sessions and alarms end, and leases last one more TTL. */
export function inherit(state: State): State {
  const leases = [...state.leases].map(
    ([id, { ttlMs }]) => [id, { ttlMs, endsAt: null, isInherited: true }] as const,
  );
  return { ...state, sessions: new Map(), alarms: new Set(), leases: new Map(leases) };
}

function isKeyed(request: Request): boolean {
  return request.do === 'get' || isWrite(request);
}

/** Runs `change` on a copy of the state, which a refusal discards. */
function attempt(state: State, change: (next: State) => string): Result {
  const next = copyOf(state);
  try {
    return { answer: change(next), state: next };
  } catch (error) {
    if (!(error instanceof Refusal)) throw error;
    return { answer: error.code, state };
  }
}

/** Returns the parts of the answer. */
function perform(
  state: State,
  credential: Credential,
  request: Exclude<Request, Write>,
  choices: Choices,
): readonly (string | number)[] {
  switch (request.do) {
    case 'get':
      return [state.keys.get(request.name)?.value ?? 'absent'];
    case 'query':
      return [new Execution(state, state.time).run(request.transaction)];
    case 'open-session': {
      const owner = state.isOn ? userOf(state, credential) : choices.owner;
      state.sessions.set(choices.session, { owner, usedAt: state.time, floor: 1, answers: new Map() });
      state.sessions = withSettings(state, state.settings).sessions;
      return [choices.session];
    }
    case 'close-session':
      state.sessions.delete(request.session);
      return [];
    case 'watch':
    case 'etcd-status':
    case 'back-up':
      return [];
    case 'show-access':
    case 'list-users':
    case 'list-roles':
    case 'list-tokens':
      return [list(inspect(state, request.do).sort())];
    default:
      makeChange(state, request, choices.token);
      return request.do === 'add-token' || request.do === 'login' ? [choices.token] : [];
  }
}

function inspect(state: State, what: Inspection['do']): string[] {
  const { isOn, isStrict, users, roles, tokens, time } = state;
  if (what === 'list-users')
    return [...users].map(([name, user]) => describeUser(name, user.roles, user.password !== null));
  if (what === 'list-roles') return [...roles].map(([name, permissions]) => describeRole(name, permissions));
  if (what === 'list-tokens')
    return [...tokens].flatMap(([id, { user, endsAt }]) =>
      describeToken(id, user, Math.round(endsAt - time)),
    );
  return [`${isOn} ${isOn && isStrict}`];
}

/**
 * Executes a write at most once. A session remembers the answers to its writes, including refusals, and returns the
 * same answer to a retry.
 */
function writeOnce(state: State, request: Write, choices: Choices): string {
  const { session: id, sequence, floor: given } = request.key;
  if (id === 0) return write(state, request, choices);
  const session = state.sessions.get(id);
  if (session === undefined) return 'session_expired';
  const floor = Math.max(session.floor, sequence < session.floor ? 0 : given);
  const answers = new Map([...session.answers].filter(([number]) => number >= floor));
  const used: Session = { ...session, usedAt: state.time, floor, answers };
  state.sessions.delete(id);
  state.sessions.set(id, used);
  if (sequence < floor) return 'session_expired';
  const first = answers.get(sequence);
  if (first !== undefined) return first;
  if (answers.size >= state.settings.maxSessionAnswers) return 'busy';
  const result = attempt(state, (next) => write(next, request, choices));
  Object.assign(state, result.state);
  answers.set(sequence, result.answer);
  return result.answer;
}

function write(state: State, request: Write, { isTimed }: Choices): string {
  const execution = new Execution(state, isTimed ? state.time : null);
  if (request.do === 'txn') {
    for (const action of actionsOf(request.transaction)) checkAlarms(state, action.do);
    return ok(execution.run(request.transaction));
  }
  checkAlarms(state, request.do === 'cas' ? 'put' : request.do);
  if (request.do === 'delete') return ok(state.keys.delete(request.name));
  const { name, value } = request;
  const before = state.keys.get(name);
  refuseIf(value.length > state.settings.valueBytes, 'value_too_large');
  if (request.do === 'cas' && (before?.value ?? null) !== request.expected) return ok(false);
  if (request.do === 'append') execution.append(name, value);
  else execution.write(name, { value, lease: 0 });
  return ok(true);
}
