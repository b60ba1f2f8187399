import type { StateMachine } from '@seaworthy/core';
import { StorageError } from '@seaworthy/storage-fs';
import { z } from 'zod';

import { hashOf } from '../digest/digest-of-machine.ts';
import { chunksOf } from '../machine/snapshot.ts';
import type { MemberStart } from '../node/member.ts';
import type { Note } from '../membership/member-record-store.ts';
import type { PeerHooks } from '../membership/peers.ts';

const REQUEST = 'initial-state';
/** Small enough that a part in Base64 fits the transport's limit for an answer. */
const PART_BYTES = 128 * 1024;
/** How many times each peer is asked before a member continues without an answer. */
const ROUNDS = 3;

const requestSchema = z.object({ ask: z.literal(REQUEST), identity: z.string(), offset: z.int().min(0) });
/** A member that has no initial state answers null. */
const partSchema = z.object({ hash: z.string(), length: z.int(), bytes: z.base64() }).nullable();

type Machine = Pick<StateMachine<unknown>, 'snapshot' | 'restore'>;

/**
 * The snapshot of a cluster's state machine before the first command. A member without a later snapshot applies the log
 * from its beginning, but a machine that keeps its state in a file is not empty at a restart. The founders therefore
 * store this snapshot, and members that join later fetch it. Each start without a later snapshot resets the machine to
 * it.
 */
export class InitialState {
  readonly #machine: Machine;
  readonly #warn: (message: string) => void;
  #note: Note | null = null;
  #identity = '';
  /** Kept while a peer fetches it in parts. */
  #offered: { readonly bytes: Buffer; readonly hash: string } | null = null;

  constructor(machine: Machine, warn: (message: string) => void) {
    this.#machine = machine;
    this.#warn = warn;
  }

  /** Lets joining members fetch the snapshot. */
  attach({ storage, identity }: MemberStart): void {
    this.#note = storage.initialState ?? null;
    this.#identity = identity.identity;
  }

  /** Call before the node starts. */
  async reset(start: MemberStart): Promise<void> {
    const { storage, identity, stored } = start;
    const note = storage.initialState;
    if (note === undefined || stored.hasSnapshot) return;
    const kept = await readSound(note);
    const own = await bytesOf(this.#machine);
    if (kept === null && !stored.isBlank)
      return this.#warnOfUnknown('an earlier release has formed the cluster');
    const isFounding = stored.isBlank && identity.since === 0;
    const initial = kept instanceof Uint8Array ? kept : isFounding ? own : await this.#fetch(start, own);
    if (initial === null) return;
    if (initial !== kept) await note.write(initial);
    if (!own.equals(initial)) await this.#machine.restore(chunksOf(initial));
  }

  /** Adds the handler for a joining member's request to the peer hooks. */
  extend(hooks: PeerHooks): PeerHooks {
    return {
      ...hooks,
      answer: (question, from) =>
        (question as { readonly ask?: unknown } | null)?.ask === REQUEST
          ? this.#answer(requestSchema.parse(question))
          : hooks.answer(question, from),
    };
  }

  async #answer({ identity, offset }: z.infer<typeof requestSchema>): Promise<z.infer<typeof partSchema>> {
    if (this.#note === null || identity !== this.#identity) throw new Error('not a running member');
    let offered = this.#offered;
    if (offered === null) {
      const kept = await readSound(this.#note);
      if (!(kept instanceof Uint8Array)) return null;
      offered = { bytes: Buffer.from(kept), hash: hashOf(kept) };
    }
    const { bytes, hash } = offered;
    const end = offset + PART_BYTES;
    this.#offered = offset > 0 && end < bytes.length ? offered : null;
    return { hash, length: bytes.length, bytes: bytes.toString('base64', offset, end) };
  }

  /** Null if no peer has the initial state, as in a cluster that was formed by an earlier release or by a restore. */
  async #fetch(start: MemberStart, own: Buffer): Promise<Uint8Array | null> {
    const silent = new Set(start.peerAddresses);
    for (let round = 0; round < ROUNDS; round++) {
      for (const address of silent) {
        const bytes = await fetchFrom(address, start, own).catch(() => undefined);
        if (bytes instanceof Uint8Array) return bytes;
        if (bytes === null) silent.delete(address);
      }
      if (silent.size < start.peerAddresses.length) return null;
    }
    this.#warnOfUnknown('no member has answered');
    return null;
  }

  /**
   * This is only a warning. Refusing to start would also stop programs that keep their state in memory, which do not
   * need the initial state.
   */
  #warnOfUnknown(why: string): void {
    this.#warn(
      `the initial state is unknown, because ${why}. The log is applied to the state machine as it is, which is correct unless the machine keeps its state on disk. This warning ends with the member's first snapshot; see takeSnapshot()`,
    );
  }
}

async function fetchFrom(address: string, start: MemberStart, own: Buffer): Promise<Buffer | null> {
  const { network, identity } = start;
  const parts: Buffer[] = [];
  for (let offset = 0; ; offset += PART_BYTES) {
    const request = { ask: REQUEST, identity: identity.identity, offset };
    const part = partSchema.parse(await network.ask(address, request));
    if (part === null) return null;
    if (offset === 0 && part.hash === hashOf(own)) return own;
    parts.push(Buffer.from(part.bytes, 'base64'));
    if (offset + PART_BYTES >= part.length) return Buffer.concat(parts);
  }
}

async function readSound(note: Note): Promise<Uint8Array | 'damaged' | null> {
  try {
    return await note.read();
  } catch (error) {
    if (error instanceof StorageError && ['corrupt_note', 'unknown_format'].includes(error.code))
      return 'damaged';
    throw error;
  }
}

async function bytesOf(machine: Machine): Promise<Buffer> {
  const parts: Uint8Array[] = [];
  // The machine may reuse the memory of a part.
  for await (const part of chunksOf(machine.snapshot())) parts.push(Buffer.from(part));
  return Buffer.concat(parts);
}
