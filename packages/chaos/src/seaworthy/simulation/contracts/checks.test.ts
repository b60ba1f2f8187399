import { encodeCommand, stampTime, type Reply } from '@seaworthy/client/wire';
import {
  logIndex,
  nodeId,
  RaftError,
  term,
  type Effect,
  type Entry,
  type Input,
  type LogPosition,
  type LostEntries,
  type RaftView,
  type StoredLog,
} from '@seaworthy/core';
import { INITIAL_SETTINGS } from '@seaworthy/kv-server/internal';
import { describe, expect, it } from 'vitest';

import { LogStoreCheck } from './log-store-check.ts';
import { LossCheck } from './loss-check.ts';
import { ProposalCheck } from './proposal-check.ts';
import { SessionCheck } from './session-check.ts';

function at(inTerm: number, index: number): LogPosition {
  return { term: term(inTerm), index: logIndex(index) };
}

function entry(inTerm: number, index: number, data: Uint8Array = Uint8Array.of(index)): Entry {
  return { ...at(inTerm, index), kind: 'command', data };
}

function changedAt(revision: number, session = 0): Reply {
  return { ok: true, answer: { succeeded: true, revision, current: null, session } };
}

describe('a log store', () => {
  const stored = (entries: readonly Entry[], inTerm = 2): StoredLog => ({
    hardState: { term: term(inTerm), votedFor: null },
    base: at(0, 0),
    entries,
  });
  /** The store has acknowledged 1/1 to 1/3, and is replacing the last two by 2/2. */
  const truncating = (): { check: LogStoreCheck; acknowledge: () => void } => {
    const check = new LogStoreCheck('n1');
    check.loaded(stored([]), 'none');
    check.append({ hardState: null, entries: [entry(1, 1), entry(1, 2), entry(1, 3)] })();
    return { check, acknowledge: check.append({ hardState: null, entries: [entry(2, 2)] }) };
  };
  const [OLD, NEW] = [
    [entry(1, 1), entry(1, 2), entry(1, 3)],
    [entry(1, 1), entry(2, 2)],
  ];

  it('may lose a write only before acknowledging it', () => {
    for (const entries of [OLD, NEW])
      expect(() => truncating().check.loaded(stored(entries), 'none')).not.toThrow();
    const { check, acknowledge } = truncating();
    acknowledge();
    expect(() => check.loaded(stored(OLD), 'none')).toThrow(
      'to 1/3 with a vote for nobody in term 2, and had',
    );
  });

  it('returns the data that it was given', () => {
    expect(() => truncating().check.read(1, [entry(1, 1, Uint8Array.of(9))])).toThrow('was not given');
  });

  it('must report how far a damaged log had reached when it loads that log', () => {
    const load = (inTerm: number, last: LogPosition | null): LogStoreCheck => {
      const { check } = truncating();
      check.loaded({ ...stored([entry(1, 1)], inTerm), lost: { term: term(2), last } }, 'reported');
      return check;
    };
    for (const last of [null, at(1, 3), at(2, 2)]) expect(load(3, last).owed).toMatchObject(at(1, 3));
    expect(() => load(3, at(1, 2))).toThrow('reports the loss');
    expect(() => load(2, null)).toThrow('loads term 2');
  });
});

describe('a node that lost entries', () => {
  const LOST: LostEntries = { term: term(2), last: at(2, 9) };
  const view = (lost: LostEntries | null, role = 'follower'): RaftView =>
    ({ id: 'n1', role, lost }) as RaftView;
  const tick = (after: RaftView, last: LogPosition): void =>
    new LossCheck(at(2, 9), view(LOST)).look({ type: 'tick' }, [], after, last);
  const vote = (lost: LostEntries, last: LogPosition): void => {
    const from = nodeId('n2');
    const message = { type: 'vote-request', term: term(4), last, transfer: false } as const;
    const granted = { type: 'vote-response', term: term(4), granted: true } as const;
    const effects: Effect[] = [{ type: 'send', to: from, after: 0, message: granted }];
    new LossCheck(at(2, 9), view(lost)).look(
      { type: 'receive', from, message },
      effects,
      view(lost),
      at(2, 3),
    );
  };

  it('must know of the loss until its log has regained its earlier length', () => {
    expect(() => tick(view(null), at(2, 9))).not.toThrow();
    expect(() => tick(view(null), at(2, 8))).toThrow('takes its log for whole at 2/8');
  });

  it('must neither campaign nor vote for a candidate that may lack those entries', () => {
    expect(() => tick(view(LOST, 'pre-candidate'), at(2, 3))).toThrow('is a pre-candidate');
    expect(() => vote(LOST, at(2, 9))).not.toThrow();
    expect(() => vote(LOST, at(2, 8))).toThrow('supports n2, whose log ends at 2/8');
    expect(() => vote({ ...LOST, last: null }, at(3, 20))).toThrow('an unknown index');
  });
});

describe('a proposal that was appended in term 1 at index 5', () => {
  const command = Uint8Array.of(1);
  const append = (committedTerm: number): ReturnType<ProposalCheck['proposed']> => {
    const check = new ProposalCheck({
      at: () => ({ term: committedTerm, replies: 'success at revision 7' }),
    });
    const settle = check.proposed('n1', command);
    const input: Input = { type: 'propose', commands: [command] };
    check.look('n1', input, [
      { type: 'persist', sequence: 1, hardState: null, entries: [entry(1, 5, command)] },
    ]);
    return settle;
  };

  it('is refused only if another entry was committed at that index', () => {
    const refusal = { ok: false, error: new RaftError('not_leader', 'replaced') } as const;
    expect(() => append(2)(refusal)).not.toThrow();
    expect(() => append(1)({ ok: false, error: new RaftError('outcome_unknown', 'gone') })).not.toThrow();
    expect(() => append(1)(refusal)).toThrow('is committed, though it was refused');
  });

  it('may succeed only if it was committed, and only with the result of its own entry', () => {
    const success = (revision: number) =>
      ({ ok: true, index: logIndex(5), result: [changedAt(revision)] }) as const;
    expect(() => append(1)(success(7))).not.toThrow();
    expect(() => append(1)(success(8))).toThrow('the whole log gives success at revision 7');
    expect(() => append(2)(success(7))).toThrow('where it was not committed');
  });
});

describe('a session', () => {
  const settings = { ...INITIAL_SETTINGS, sessionTtlMs: 100 };
  const EXPIRED: Reply = {
    ok: false,
    refusal: { code: 'session_expired', message: '', leader: null, leaderUrl: null },
  };
  /** Session 1 writes at time 0, and repeats that write at `logTime`. */
  const retry = (logTime: number, reply: Reply, sessions: number): void => {
    const check = new SessionCheck();
    const write = encodeCommand(
      { op: 'delete', key: Uint8Array.of(1) },
      { session: 1, sequence: 1, floor: 1 },
    );
    const machine = { settings, logTime: 0, sessions: 1 };
    check.applied(entry(1, 1, encodeCommand({ op: 'open-session' })), [changedAt(0, 1)], machine);
    check.applied(entry(1, 2, write), [changedAt(1)], machine);
    stampTime(write, logTime);
    check.applied(entry(1, 3, write), [reply], { settings, logTime, sessions });
  };

  it('gives a retry the same answer until the session expires', () => {
    expect(() => retry(100, changedAt(1), 1)).not.toThrow();
    expect(() => retry(100, changedAt(2), 1)).toThrow('instead of success at revision 1');
    expect(() => retry(100, EXPIRED, 0)).toThrow('with session_expired');
  });

  it('expires when its TTL has passed', () => {
    expect(() => retry(101, EXPIRED, 0)).not.toThrow();
    expect(() => retry(101, EXPIRED, 1)).toThrow('1 sessions are open after entry 3, where 0 should be');
  });
});
