import type { DefectName } from '../defects.ts';
import type { Answer, Command, Ports } from './ports.ts';
import type { Replica, Respond } from './replica.ts';
import { TICK_MS } from './settings.ts';
import { Draft, execute, isRead, ok, type Balances, type Step, type Transfer } from './state.ts';

export type Handler = (command: Command, respond: Respond) => void;

const CONFLICT: Answer = { status: 409, value: 'aborted by a conflict' };
const ABORTED_SHARE = 0.1;
const MISREPORTED_SHARE = 0.02;
const LOCK_LEASE_MS = 2000;

/**
 * The defects in how a node treats its clients' requests. Each function creates a handler that replaces
 * `Replica.submit`.
 */
export const REQUEST_DEFECTS: Partial<Record<DefectName, (replica: Replica, ports: Ports) => Handler>> = {
  'stale-replica': (replica) => readsLocally(replica, () => true),

  'deposed-leader-reads': (replica) => readsLocally(replica, () => replica.raft.isLeader),

  'fails-committed-writes': (replica, ports) => (command, respond) => {
    const isMisreported = !isRead(command) && ports.random() < MISREPORTED_SHARE;
    replica.submit(command, (answer) => respond(isMisreported && answer.status === 200 ? CONFLICT : answer));
  },

  'dirty-reads': (replica, ports) => {
    const aborted: Command[] = [];
    ports.every(TICK_MS, () => aborted.splice(0));
    return (command, respond) => {
      if (!isRead(command)) {
        if (ports.random() >= ABORTED_SHARE) return replica.submit(command, respond);
        aborted.push(command);
        return respond(CONFLICT);
      }
      replica.submit(command, (answer) => {
        const draft = new Draft(replica.state);
        for (const write of aborted) execute(draft, write);
        respond(answer.status === 200 ? execute(draft, command) : answer);
      });
    };
  },

  'lost-updates': (replica) => (command, respond) => {
    if (isRead(command)) return replica.submit(command, respond);
    replica.submit({ f: 'read' }, (read) => {
      if (read.status !== 200) return respond(read);
      const draft = new Draft(replica.state);
      const answer = execute(draft, command);
      replica.submit({ f: 'overwrite', value: { changes: [...draft.changes], answer } }, respond);
    });
  },

  'non-atomic-transactions': (replica) => (command, respond) => {
    if (command.f === 'txn' && !isRead(command)) return stepByStep(replica, command, respond);
    if (command.f !== 'transfer') return replica.submit(command, respond);
    const { from, to, amount } = command.value as Transfer;
    const debit = { f: 'adjust', value: [from, -amount] };
    inTurn(replica, [debit, { f: 'adjust', value: [to, amount] }], respond, () => null);
  },

  'read-skew': (replica) => (command, respond) => {
    if (command.f === 'txn' && isRead(command)) return stepByStep(replica, command, respond);
    const accounts = (replica.state.get('accounts') ?? []) as string[];
    if (!isRead(command) || accounts.length === 0) return replica.submit(command, respond);
    const reads = accounts.map(() => command);
    inTurn(replica, reads, respond, (all) =>
      Object.fromEntries(accounts.map((account, at) => [account, (all[at] as Balances)[account]])),
    );
  },

  'locks-expire': (replica, ports) => {
    const leases = new Map<Command, number>();
    ports.every(TICK_MS, () => {
      for (const [acquire, end] of leases)
        if (ports.now() > end)
          replica.submit(
            { ...acquire, f: 'release' },
            ({ status }) => status === 200 && leases.delete(acquire),
          );
    });
    return (command, respond) =>
      replica.submit(command, (answer) => {
        if (command.f === 'acquire' && answer.value === true)
          leases.set(command, ports.now() + LOCK_LEASE_MS);
        respond(answer);
      });
  },

  'reuses-ids': (replica) => {
    let count = 0;
    return (command, respond) =>
      command.f === 'generate' ? respond(ok(`local${++count}`)) : replica.submit(command, respond);
  },
};

function readsLocally(replica: Replica, when: () => boolean): Handler {
  return (command, respond) =>
    isRead(command) && when() ? respond(execute(replica.state, command)) : replica.submit(command, respond);
}

function stepByStep(replica: Replica, { value }: Command, respond: Respond): void {
  const parts = (value as Step[]).map((step) => ({ f: 'txn', value: [step] }));
  inTurn(replica, parts, respond, (results) => results.flat());
}

/** Submits each part once the previous part has succeeded, and answers with their joined results. */
function inTurn(
  replica: Replica,
  parts: readonly Command[],
  respond: Respond,
  join: (results: readonly unknown[]) => unknown,
  results: readonly unknown[] = [],
): void {
  const next = parts[results.length];
  if (next === undefined) return respond(ok(join(results)));
  replica.submit(next, (answer) =>
    answer.status === 200
      ? inTurn(replica, parts, respond, join, [...results, answer.value])
      : respond(answer),
  );
}
