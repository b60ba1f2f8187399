import type { Edit } from '../planting/bug.ts';
import type { PlantedBug } from './planted-bug.ts';

const LINK = 'client/src/connection/link.ts';

function bug(id: string, what: string, edit: Edit, precedent = "Seaworthy's own client"): PlantedBug {
  return { id, what, precedent, edits: [edit], needsSlowClients: true };
}

/** Bugs that show only on slow or interrupted links between clients and servers. */
export const SLOW_CLIENT_BUGS: readonly PlantedBug[] = [
  bug('bytes-are-no-progress', 'the client takes a server for silent until its answer is complete', {
    file: LINK,
    find: 'onProgress: () => this.#detector.notePart(ports.clock.monotonicNow()),',
    replace: '',
  }),
  bug('uploads-unconfirmed', 'the server is silent while a long request arrives', {
    file: 'kv-server/src/api/native/upload-progress.ts',
    find: 'report();',
    replace: '',
  }),
  bug('slow-handshake-dropped', 'the client gives every handshake one attempt timeout', {
    file: LINK,
    find: 'this.#isOverdue || this.owner.onOverdue?.(this, error) !== true',
    replace: 'true',
  }),
  bug('renewal-behind-transfers', "a lease's renewal waits behind long messages", {
    file: 'client/src/connection/hedge.ts',
    find: 'channel.quietMs < delayMs',
    replace: 'false',
  }),
  bug(
    'session-behind-transfers',
    'the client gives up each request for a session before its answer can arrive',
    {
      file: 'client/src/client.ts',
      find: 'extensions: Infinity,',
      replace: '',
    },
  ),
  bug('backlog-is-no-transfer', 'only a single long message extends the default timeout', {
    file: 'client/src/connection/failure-detector.ts',
    find: 'bytes >= BACKLOG_CALL_BYTES',
    replace: 'false',
  }),
  bug('revocation-given-up', 'a wait that ends during a cut leaves its key until the lease expires', {
    file: 'client/src/keys/lease.ts',
    find: 'if (this.#isRevoking) return;',
    replace: 'return;',
  }),
  bug(
    'handover-missed',
    'a waiter misses a release between its read and the start of its watch',
    {
      file: 'client/src/keys/lock-waiter.ts',
      find: 'since: this.#revision + 1, ',
      replace: '',
    },
    'the lost wake-up',
  ),
];
