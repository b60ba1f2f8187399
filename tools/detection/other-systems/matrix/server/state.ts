import type { Answer, Command } from './ports.ts';

/** Values are never changed in place, so a draft can share them. */
export interface State {
  get(key: string): unknown;
  set(key: string, value: unknown): void;
}

export type Step = readonly [f: 'r' | 'w' | 'append', key: number, value: unknown];
export type Balances = Readonly<Record<string, number>>;
export interface Transfer {
  readonly from: number;
  readonly to: number;
  readonly amount: number;
}

/** Collects changes without modifying the underlying state. */
export class Draft implements State {
  readonly changes = new Map<string, unknown>();
  readonly #base: State;

  constructor(base: State) {
    this.#base = base;
  }

  get(key: string): unknown {
    return this.changes.has(key) ? this.changes.get(key) : this.#base.get(key);
  }

  set(key: string, value: unknown): void {
    this.changes.set(key, value);
  }
}

export const ok = (value: unknown = null): Answer => ({ status: 200, value });

export function isRead({ f, value }: Command): boolean {
  return f === 'txn' ? (value as Step[]).every(([step]) => step === 'r') : f === 'read' || f === 'get';
}

/**
 * The state machine of all workloads. A key begins with the name of its type, which determines what an `add` or
 * `append` does. The bank's commands have no key, but each account is stored under a key of its own.
 */
export function execute(state: State, { f, key = 'accounts', value }: Command): Answer {
  const current = state.get(key) ?? null;
  const write = (next: unknown, result?: unknown): Answer => {
    state.set(key, next);
    return ok(result);
  };
  const list = (current ?? []) as readonly unknown[];
  switch (f) {
    case 'read':
      if (key !== 'accounts') return ok(current);
      return ok(
        Object.fromEntries((list as string[]).map((account) => [account, state.get(`account${account}`)])),
      );
    case 'get':
      return ok(current);
    case 'write':
    case 'put':
      return write(value);
    case 'delete':
      return write(null);
    case 'cas': {
      const [expected, next] = value as readonly unknown[];
      return current === expected ? write(next, true) : ok(false);
    }
    case 'add':
      if (key.startsWith('counter')) return write(Number(current) + Number(value));
      return list.includes(value) ? ok() : write([...list, value]);
    case 'append':
      return write(
        key.startsWith('log') ? [...list, value] : ((current ?? '') as string) + (value as string),
      );
    case 'enqueue':
      return write([...list, value]);
    case 'dequeue':
      return list.length === 0 ? ok() : write(list.slice(1), list[0]);
    case 'acquire':
      return current === null ? write(value, true) : ok(false);
    case 'release':
      return current === value ? write(null) : ok();
    case 'generate':
      state.set('id', Number(state.get('id') ?? 0) + 1);
      return ok(state.get('id'));
    case 'init':
      for (const [account, balance] of Object.entries(value as Balances))
        state.set(`account${account}`, state.get(`account${account}`) ?? balance);
      return write(Object.keys(value as Balances));
    case 'transfer': {
      const { from, to, amount } = value as Transfer;
      const debit = adjust(state, from, -amount);
      return debit.status === 200 ? adjust(state, to, amount) : debit;
    }
    case 'txn':
      return ok((value as Step[]).map((step) => executeStep(state, step)));
    // The remaining three commands are proposed only by defective nodes.
    case 'refuse':
      return { status: 503, value };
    case 'adjust':
      return adjust(state, ...(value as [number, number]));
    case 'overwrite': {
      const { changes, answer } = value as { changes: [string, unknown][]; answer: Answer };
      for (const change of changes) state.set(...change);
      return answer;
    }
    default:
      return { status: 409, value: `there is no operation ${f}` };
  }
}

function adjust(state: State, account: number, amount: number): Answer {
  const balance = Number(state.get(`account${account}`) ?? 0) + amount;
  if (balance < 0) return { status: 409, value: 'the balance is too low' };
  state.set(`account${account}`, balance);
  return ok();
}

function executeStep(state: State, step: Step): Step {
  const [f, key, value] = step;
  const current = state.get(`txn${key}`) ?? null;
  if (f === 'r') return [f, key, current];
  state.set(`txn${key}`, f === 'w' ? value : [...((current ?? []) as unknown[]), value]);
  return step;
}
