import { DEFAULT_LIMITS, MAX_ACTIONS, MAX_DEPTH, WIDE_SHAPE } from '@seaworthy/client/wire';
import { MAX_UNSTARTED } from '@seaworthy/replica/internal';
import { ManualPage } from '@seaworthy/test-support';
import { expect, it } from 'vitest';

import { MAX_WATCH_HISTORY_BYTES } from '../../admission/memory-guard.ts';
import { SLOW_READER_MS, UNREAD_MS } from '../../admission/output-account.ts';
import { MAX_WATCHERS } from '../../api/shared/watch-feed.ts';
import { MAX_ANSWER_BYTES } from '../../api/etcd/range.ts';
import { MAX_NESTED_OPERATIONS, MAX_OPERATIONS } from '../../api/etcd/txn.ts';
import * as http2 from '../../api/grpc/http2/session.ts';
import * as stalled from '../../api/grpc/http2/stalled-streams.ts';
import { MAX_MESSAGE_BYTES } from '../../api/grpc/message-reader.ts';
import { MAX_REQUEST_FIELDS } from '../../api/grpc/message-type.ts';
import * as listener from '../../api/listener/client-listener.ts';
import { MAX_UNREAD_BYTES, MAX_VIEWERS } from '../../api/live/live-feed.ts';
import * as native from '../../api/native/native-connection.ts';
import * as json from '../../api/shared/json-document.ts';
import { factsOf } from '../../config/option-reader.ts';
import { configurationSchema, type OptionName } from '../../config/schema.ts';
import { MAX_NAMES } from '../../machine/access/access.ts';
import { INITIAL_SETTINGS } from '../../machine/entries/settings.ts';
import { MAX_VERSION } from '../../machine/keys/record-page.ts';
import { MAX_OVER, MAX_OVER_KEYS } from '../../machine/leases/leases.ts';
import { MAX_REVISION_BYTES } from '../../machine/transactions/changes.ts';
import { MAX_COPIED_BYTES, MAX_LEASES, MAX_VERSIONS } from '../../machine/transactions/limits.ts';
import { ANSWER_BYTES, MAX_EXCESS_BYTES } from '../../machine/transactions/transactions.ts';
import { DEFAULT_MAX_IN_FLIGHT } from '../../service/kv-service.ts';
import { MAX_HOLD_MS } from '../../service/watch/history-holds.ts';

const UNITS: Readonly<Record<string, number>> = { KiB: 1024, MiB: 1_048_576, s: 1000 };

/** The quantities in a text, in bytes and milliseconds. */
function quantitiesIn(text: string): number[] {
  return [...text.matchAll(/2\^(\d+) − 1|(\d[\d,]*(?:\.\d)?)(?: (KiB|MiB|s)\b)?/g)].map(
    ([, power, digits = '', unit = '']) =>
      power === undefined ? Number(digits.replaceAll(',', '')) * (UNITS[unit] ?? 1) : 2 ** Number(power) - 1,
  );
}

const flag = (name: OptionName): number => Number(factsOf(configurationSchema.shape[name]).default);

/**
 * The expected quantities for each row of the manual's page. Null marks a row that describes a heuristic instead of a
 * constant.
 */
const LIMITS: Readonly<Record<string, readonly number[] | null>> = {
  key: [DEFAULT_LIMITS.keyBytes],
  value: [flag('max-value-bytes')],
  'all keys and values': [],
  'age of history': [flag('history-ms')],
  'size of history': [],
  leases: [MAX_LEASES],
  'keys of one lease': [flag('max-transaction-keys')],
  'leases that expire at once': [MAX_OVER, MAX_OVER_KEYS],
  'users, roles, tokens': [MAX_NAMES],
  'members that have not been started': [MAX_UNSTARTED],
  'version of a key': [MAX_VERSION],
  'other numbers': [0, Number.MAX_SAFE_INTEGER],
  'conditions and actions': [MAX_ACTIONS],
  'nested transactions': [MAX_DEPTH],
  'keys in conditions and deletions': [flag('max-transaction-keys')],
  'answer to a native transaction': [ANSWER_BYTES + MAX_EXCESS_BYTES],
  'existing values that a transaction rewrites, as by appending': [MAX_COPIED_BYTES],
  'newer versions of keys that a transaction skips to read the past': [MAX_VERSIONS],
  'one revision in a native watch, with previous values': [MAX_REVISION_BYTES],
  'compacted changes that a node keeps for its open watches': [MAX_WATCH_HISTORY_BYTES],
  'time for which those changes are kept for a stalled watch': [MAX_HOLD_MS],
  'HTTP and line watches of a node': [MAX_WATCHERS],
  'keys of all watches, beyond 512 bytes for each watch': [],
  'names of open lock and election calls, beyond 256 bytes each': [],
  'tokens of open gRPC calls, if longer than 1 KiB': [],
  'a revision of more than 4 MiB in a watch': [],
  "a list of leases, or of a lease's keys, of more than 4 MiB": [],
  'HTTP body, WebSocket frame, line': [flag('max-frame-bytes')],
  'request headers': [listener.MAX_HEADER_BYTES, listener.HEADERS_TIMEOUT_MS],
  'complete HTTP request': [listener.REQUEST_TIMEOUT_MS],
  JSON: [json.MAX_VALUES, json.MAX_DEPTH],
  'open requests of a connection': [flag('max-in-flight')],
  'open requests of a node': [DEFAULT_MAX_IN_FLIGHT],
  'request memory': [flag('max-request-memory-bytes')],
  'writes waiting for replication': null,
  'time for range reads and for watches that replay history': null,
  connections: [flag('max-connections')],
  'unread WebSocket replies': [native.PAUSE_BYTES, native.BUSY_BYTES, native.ABANDON_BYTES, SLOW_READER_MS],
  'unread server-sent events': [SLOW_READER_MS],
  'unread lines': [SLOW_READER_MS],
  'unread gRPC answers of a connection': [stalled.MAX_BYTES, stalled.UNREAD_MS],
  'unsent bytes of a node': [stalled.UNREAD_MS, UNREAD_MS],
  'unanswered WebSocket ping': [native.SILENCE_MS],
  'unanswered gRPC ping': [http2.ANSWER_MS, http2.SILENCE_MS, 2 * http2.SILENCE_MS],
  'open consoles of a node': [MAX_VIEWERS, MAX_UNREAD_BYTES],
  sessions: [flag('max-sessions')],
  'idle time of a session': [flag('session-ttl-ms')],
  'unacknowledged responses of a session': [
    INITIAL_SETTINGS.maxSessionAnswers,
    INITIAL_SETTINGS.maxSessionAnswerBytes,
  ],
  'unacknowledged responses of all sessions': [],
  'gRPC message, also after decompression': [MAX_MESSAGE_BYTES],
  'fields of a message, including nested ones and list items': [MAX_REQUEST_FIELDS],
  'entries in each list of a transaction': [MAX_OPERATIONS],
  'conditions and operations of a transaction, with nested ones': [MAX_NESTED_OPERATIONS],
  'levels of a transaction': [WIDE_SHAPE.depth],
  'response to a range': [MAX_ANSWER_BYTES],
  'keys of all ranges that are being sent, at 8 bytes each': [],
  'watches, streams, and one revision in a watch': [],
};

it('the limits in the manual match the constants in the code', () => {
  const listed = ManualPage.read('reference/errors.md#limits')
    .rows()
    .map(([what = '', limit = '']) => [what, LIMITS[what] === null ? null : quantitiesIn(limit)]);
  expect(Object.fromEntries(listed)).toEqual(LIMITS);
});
