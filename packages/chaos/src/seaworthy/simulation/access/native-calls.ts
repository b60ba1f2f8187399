// Translates the model's commands into the native protocol, and translates the replies back into the model's answers.
import {
  decodeOutcomes,
  encodeCommand,
  encodeTransaction,
  NO_SESSION,
  type KeyItem,
  type Outcome,
  type Reply,
} from '@seaworthy/client/wire';

import { describeItem, list, ok } from './model/answers.ts';
import { textOf, type Command } from './model/request.ts';

/** A command that is answered once. */
export type UnaryCommand = Exclude<Command, { do: 'watch' }>;

export function encode(command: UnaryCommand): Uint8Array {
  switch (command.do) {
    case 'open-session':
      return encodeCommand({ op: command.do });
    case 'close-session':
      return encodeCommand({ op: command.do }, { ...NO_SESSION, session: command.session });
    case 'get':
      return encodeCommand({
        op: 'get',
        key: Buffer.from(command.name),
        serializable: command.isSerializable,
      });
    case 'query': {
      const body = encodeTransaction(command.transaction);
      return encodeCommand({ op: 'query', body, serializable: command.isSerializable });
    }
    case 'put':
    case 'append': {
      const [key, value] = [Buffer.from(command.name), Buffer.from(command.value)];
      return encodeCommand({ op: command.do, key, value }, command.key);
    }
    case 'delete':
      return encodeCommand({ op: 'delete', key: Buffer.from(command.name) }, command.key);
    case 'cas': {
      const [key, value] = [Buffer.from(command.name), Buffer.from(command.value)];
      const expected = command.expected === null ? null : Buffer.from(command.expected);
      return encodeCommand({ op: 'cas', key, expected, value }, command.key);
    }
    case 'txn':
      return encodeCommand({ op: 'txn', body: encodeTransaction(command.transaction) }, command.key);
  }
}

export function describeReply(command: UnaryCommand, reply: Reply): string {
  // The model does not track revisions. It therefore treats all outcomes of a compaction alike, provided that the
  // permissions and alarms allow the compaction.
  if (!reply.ok) return reply.refusal.code === 'future_revision' ? 'compacted' : reply.refusal.code;
  const { succeeded, current, session, result } = reply.answer;
  if (result !== undefined) {
    const outcomes = describeOutcomes(succeeded, decodeOutcomes(result));
    return outcomes.includes('compacted') ? 'compacted' : ok(outcomes);
  }
  if (command.do === 'get') return ok(current === null ? 'absent' : textOf(current.value));
  if (command.do === 'open-session') return ok(session);
  return command.do === 'close-session' ? ok() : ok(succeeded);
}

function describeOutcomes(succeeded: boolean, outcomes: readonly Outcome[]): string {
  return `${succeeded} ${list(outcomes.map(describeOutcome))}`;
}

function describeOutcome(outcome: Outcome): string {
  switch (outcome.did) {
    case 'get':
      return describeItems(outcome.items);
    case 'put':
    case 'append':
      return describeItems(outcome.previous === null ? [] : [outcome.previous]);
    case 'add':
      return String(outcome.value);
    case 'delete':
      return `${outcome.deleted} ${describeItems(outcome.previous)}`;
    case 'choose':
      return describeOutcomes(outcome.succeeded, outcome.outcomes);
    case 'lease':
      return `${outcome.ttlMs} ms ${list(outcome.keys.map(textOf))}`;
    case 'leases':
      return list(outcome.leases);
    case 'compact':
      return 'compacted';
  }
}

function describeItems(items: readonly KeyItem[]): string {
  return list(
    items.map(({ key, value, lease }) => describeItem(textOf(key), { value: textOf(value), lease })),
  );
}
