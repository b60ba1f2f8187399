import { createHash } from 'node:crypto';

import { backupEnd, backupFrame, backupStart } from '@seaworthy/client/backup';
import type { Clock } from '@seaworthy/core';

import type { Backups, BegunBackup } from '../../service/backups.ts';
import { isRefusal } from '../../service/refusals.ts';
import { VERSION } from '../../version.ts';
import type { CallContext } from '../grpc/method.ts';
import { asEtcd } from './cluster.ts';
import { etcdError } from './errors.ts';
import type { EtcdStore } from './store.ts';

/**
 * etcd's clients accept a snapshot as complete if its length is a multiple of this size and its SHA-256 digest follows.
 */
const BLOCK_BYTES = 512;
/** The chunk size that etcd's clients expect. */
const PIECE_BYTES = 32_768;

/**
 * Begins a linearizable backup if a leader is found in time. Otherwise it begins a backup of this replica's state, as
 * etcd does, and marks the backup as possibly stale.
 */
export async function beginSnapshot(
  store: EtcdStore,
  backups: Backups,
  call: CallContext,
): Promise<BegunBackup | null> {
  const { caller, needsLeader } = call;
  const lacksLeader = (error: unknown): boolean =>
    !needsLeader && isRefusal(error) && error.code === 'not_leader';
  return await asEtcd(store, call, async () => {
    try {
      return await store.retryWithoutLeader(() => backups.begin(caller, false), lacksLeader);
    } catch (error) {
      if (!lacksLeader(error)) throw error;
      return await backups.begin(caller, true);
    }
  });
}

/**
 * Streams a backup in the format of `seaworthy backup`, followed by the padding and digest that etcd's
 * clients check.
 */
export async function* snapshotOf(
  beginning: Promise<BegunBackup | null>,
  backups: Backups,
  cluster: string,
  clock: Clock,
): AsyncGenerator<Uint8Array, void, undefined> {
  const begun = await beginning;
  if (begun === null) throw etcdError('resourceExhausted', 'too many requests');
  const { id, index: _index, ...about } = begun;
  const all = createHash('sha256');
  const states = createHash('sha256');
  let length = 0;
  const cut = function* (bytes: Uint8Array): Generator<Uint8Array, void, undefined> {
    all.update(bytes);
    length += bytes.length;
    for (let at = 0; at < bytes.length; at += PIECE_BYTES) yield bytes.subarray(at, at + PIECE_BYTES);
  };
  try {
    yield* cut(backupStart({ cluster, createdAt: clock.wallNow(), ...about, release: VERSION }));
    for (let number = 0; ; number++) {
      const state = await backups.read(id, number);
      if (state === undefined) throw etcdError('unavailable', 'request timed out');
      if (state === null) break;
      states.update(state);
      yield* cut(backupFrame(state));
      // Yield to other requests. A fast reader causes no backpressure, so this loop would otherwise never yield.
      await new Promise<void>((resolve) => clock.defer(resolve));
    }
    yield* cut(backupEnd(states.digest()));
    yield* cut(Buffer.alloc((BLOCK_BYTES - (length % BLOCK_BYTES)) % BLOCK_BYTES));
    yield all.digest();
  } finally {
    backups.end(id);
  }
}
