import type { Kind } from '../kind.ts';
import { abandoned, chunkedBodies, hugeJson, largePuts, slowSenders } from './bodies.ts';
import { idleWebSockets, reconnecting, silentConnections } from './connections.ts';
import { monitoring, sessions, wrongServer } from './control-requests.ts';
import { endlessPings, garbageFrames, hotKey, lazyReaders, putsInFlight } from './native.ts';
import { hugeHeaders, longKeys, pipelining, wrongPort, wrongProtocol } from './odd-requests.ts';
import { lateWatchers, rangeScans, wideTransactions } from './ranges.ts';

/** All kinds of clients, by the names that `--only` takes. */
export const KINDS = {
  'idle-websockets': idleWebSockets,
  'silent-connections': silentConnections,
  reconnecting,
  'large-puts': largePuts,
  'huge-json': hugeJson,
  'chunked-bodies': chunkedBodies,
  'slow-senders': slowSenders,
  abandoned,
  'long-keys': longKeys,
  'huge-headers': hugeHeaders,
  pipelining,
  'wrong-protocol': wrongProtocol,
  'wrong-port': wrongPort,
  'puts-in-flight': putsInFlight,
  'hot-key': hotKey,
  'lazy-readers': lazyReaders,
  'garbage-frames': garbageFrames,
  'endless-pings': endlessPings,
  monitoring,
  sessions,
  'wrong-server': wrongServer,
  'range-scans': rangeScans,
  'wide-transactions': wideTransactions,
  'late-watchers': lateWatchers,
} satisfies Record<string, Kind>;

export type KindName = keyof typeof KINDS;

export const KIND_NAMES = Object.keys(KINDS) as readonly KindName[];
