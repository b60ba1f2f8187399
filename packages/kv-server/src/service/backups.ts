import { encodeCommand } from '@seaworthy/client/wire';
import type { Cancel, Clock, Random } from '@seaworthy/core';

import type { KvStateMachine } from '../machine/kv-state-machine.ts';
import type { Caller } from './auth/caller.ts';
import type { KvService } from './kv-service.ts';
import { TRUSTED } from './request-context.ts';

/** A backup that is not read for this long ends, because the old state that it pins takes memory. */
const IDLE_MS = 300_000;
/**
 * The maximum number of open backups. If all keys are overwritten while a backup is open, it pins as much memory as the
 * store itself takes.
 */
const MAX_OPEN = 2;
/** A backup that is not read for this long may be evicted for a new one. */
const QUIET_MS = 10_000;
/** Larger pieces would exceed the answer size that clients accept. */
const PIECE_BYTES = 524_288;

export interface BegunBackup {
  readonly id: string;
  /** The identity of the cluster. Absent if this node has not joined one. */
  readonly identity?: string;
  /** The index of the last log entry that the state includes. */
  readonly index: number;
  readonly revision: number;
  readonly keys: number;
  /** Whether the backup may lack writes that were acknowledged before it began. */
  readonly possiblyStale: boolean;
}

interface Backup {
  readonly possiblyStale: boolean;
  readonly pieces: AsyncGenerator<Uint8Array, void, undefined>;
  /** The number of the newest piece, which is kept so that the client can retry its read. */
  number: number;
  piece: Promise<Uint8Array | null>;
  readAt: number;
  cancel: Cancel;
  readonly unwatch: Cancel;
}

/** The open backups: snapshots of the store at one revision each, which clients read piece by piece. */
export class Backups {
  readonly #service: KvService;
  readonly #machine: KvStateMachine;
  readonly #clock: Clock;
  readonly #random: Random;
  readonly #open = new Map<string, Backup>();
  /**
   * Called when a backup was aborted because the old values that it keeps in memory would have got the process killed.
   */
  onEnded: () => void = () => undefined;
  /** Returns the identity of the cluster, once this node has joined one. */
  identity: () => string | undefined = () => undefined;

  constructor(service: KvService, machine: KvStateMachine, clock: Clock, random: Random) {
    this.#service = service;
    this.#machine = machine;
    this.#clock = clock;
    this.#random = random;
  }

  /**
   * Begins a backup. It captures a state that includes every acknowledged write or, if `serializable` is set, the state
   * that this replica has applied. Resolves with null if too many backups are open. Rejects with an `ErrorReply`, for
   * example if the caller lacks the root role.
   */
  async begin(caller: Caller, serializable: boolean): Promise<BegunBackup | null> {
    await this.#readAnyKey(serializable);
    // Checked after the read, because a lagging replica may not have known that access control is on.
    await this.#service.privileges.requireRoot(caller, 'backup', true);
    return await this.#service.privileges.intercept(caller, 'backup', '', async () =>
      this.#capture(caller, serializable),
    );
  }

  #capture(caller: Caller, serializable: boolean): BegunBackup | null {
    if (this.#open.size >= MAX_OPEN && !this.#evictOne()) return null;
    const id = [this.#random.uint32(), this.#random.uint32()].map((each) => each.toString(36)).join('');
    const { revision, keys, lastIndex: index } = this.#machine;
    const identity = this.identity();
    const pieces = piecesOf(this.#machine.snapshot());
    const nothing = Promise.resolve(null);
    const possiblyStale = serializable;
    this.#open.set(id, {
      possiblyStale,
      pieces,
      number: -1,
      piece: nothing,
      readAt: 0,
      cancel: () => undefined,
      unwatch: this.#service.memoryGuard.watchAnswer(() => {
        this.end(id);
        caller.output?.reportDrop('a backup was ended: it kept old values in memory');
        this.onEnded();
      }),
    });
    this.#wait(id);
    this.#service.privileges.noteDone(caller, 'backup', '');
    return { id, ...(identity === undefined ? {} : { identity }), index, revision, keys, possiblyStale };
  }

  /** Whether the backup is open and was begun without asking a leader. */
  isPossiblyStale(id: string): boolean {
    return this.#open.get(id)?.possiblyStale ?? false;
  }

  /**
   * Reads the piece with this number, which must be either the most recently read piece or the next piece. Resolves
   * with null past the end of the backup. Resolves with undefined for an unknown backup or any other number.
   */
  async read(id: string, number: number): Promise<Uint8Array | null | undefined> {
    const backup = this.#open.get(id);
    if (backup === undefined || (number !== backup.number && number !== backup.number + 1)) return undefined;
    this.#wait(id);
    if (number > backup.number) {
      backup.number = number;
      backup.piece = backup.pieces.next().then(({ value }) => value ?? null);
    }
    return await backup.piece;
  }

  end(id: string): void {
    this.#open.get(id)?.cancel();
    this.#open.get(id)?.unwatch();
    this.#open.delete(id);
  }

  close(): void {
    for (const id of this.#open.keys()) this.end(id);
  }

  /**
   * Reads an arbitrary key, because the replica is up to date after a linearizable read. Even a leader needs this read,
   * since it may have been deposed without knowing it.
   */
  #readAnyKey(serializable: boolean): Promise<void> {
    const read = encodeCommand({ op: 'get', key: Uint8Array.of(0), serializable });
    return new Promise((resolve, reject) =>
      // oxlint-disable-next-line typescript/prefer-promise-reject-errors -- each API maps refusals to its own errors
      this.#service.execute(read, (reply) => (reply.ok ? resolve() : reject(reply.refusal)), TRUSTED),
    );
  }

  #evictOne(): boolean {
    const now = this.#clock.monotonicNow();
    for (const [id, { readAt }] of this.#open) {
      if (now - readAt < QUIET_MS) continue;
      this.end(id);
      return true;
    }
    return false;
  }

  #wait(id: string): void {
    const backup = this.#open.get(id);
    if (backup === undefined) return;
    backup.cancel();
    backup.readAt = this.#clock.monotonicNow();
    backup.cancel = this.#clock.schedule(IDLE_MS, () => this.end(id));
  }
}

async function* piecesOf(chunks: AsyncIterable<Uint8Array>): AsyncGenerator<Uint8Array, void, undefined> {
  for await (const chunk of chunks)
    for (let at = 0; at < chunk.length; at += PIECE_BYTES) yield chunk.subarray(at, at + PIECE_BYTES);
}
