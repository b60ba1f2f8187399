import type { CommandReader, KeyState, Reply } from '@seaworthy/client/wire';

import type { ChangeOutcome } from './keys/change-outcome.ts';
import type { KeyValueStore } from './keys/key-value-store.ts';
import { refusalOf, tooLarge } from './replies.ts';
import { lastVersion, quotaExceeded } from './transactions/transactions.ts';

/** Applies a command that changes a single key. `valueBytes` is the maximum size of a value. */
export function changeKey(store: KeyValueStore, command: CommandReader, valueBytes: number): Reply {
  if (command.valueLength > valueBytes) return tooLarge(command.valueLength, valueBytes);
  const outcome = change(store, command, valueBytes);
  if (outcome.changed) return answer(store, true);
  switch (outcome.reason) {
    case 'mismatch':
      return answer(store, false, outcome.current);
    case 'absent':
      return answer(store, false);
    case 'too_large':
      return tooLarge(outcome.bytes, valueBytes);
    case 'full':
      return refusalOf(quotaExceeded(store));
    case 'last_version':
      return refusalOf(lastVersion());
    case 'twice':
      throw new RangeError('a single change came twice');
  }
}

function change(store: KeyValueStore, command: CommandReader, valueBytes: number): ChangeOutcome {
  switch (command.op) {
    case 'put':
      return store.put(command.keyAndValue, command.keyLength);
    case 'append':
      return store.append(command.key, command.value, valueBytes);
    case 'delete':
      return store.delete(command.key);
    case 'cas':
      return store.compareAndSet(command.key, command.expected, command.value);
    case 'open-session':
    case 'close-session':
    case 'get':
    case 'txn':
    case 'query':
    case 'watch':
      throw new RangeError(`${command.op} changes no single key`);
  }
}

function answer({ revision }: KeyValueStore, succeeded: boolean, current: KeyState | null = null): Reply {
  return { ok: true, answer: { succeeded, revision, current, session: 0 } };
}
