// Reads and follows the leader of an election of etcd's API.
import type { Request } from '@seaworthy/client/wire';
import { owned } from '@seaworthy/core/internal';

import { stream, type CallContext, type Outgoing, type StreamMethod } from '../grpc/method.ts';
import { GrpcError } from '../grpc/status.ts';
import { prefixEnd, prefixOf, reserveName } from './acquire-lock.ts';
import { decideOnce, watchOf } from './decide-once.ts';
import { range } from './kv.ts';
import * as messages from './messages.ts';
import { pastLogin, type EtcdStore } from './store.ts';
import { WatchStream } from './watch.ts';

const LOST = new GrpcError('unavailable', 'election: changes were missed; observe again');
const DELETE = 1;
const NOW = 0;

/** The leader, if there is one, at `revision`. Revisions in this file are in etcd's numbering. */
interface Leadership {
  readonly kv: messages.KeyValue | undefined;
  readonly revision: number;
}

/** Reads the leader now, or at a revision that this node has applied. */
export async function leaderOf(
  store: EtcdStore,
  name: Uint8Array,
  call: CallContext,
  revision: number = NOW,
): Promise<Leadership> {
  const prefix = prefixOf(name);
  const request = messages.rangeRequest.complete({
    key: prefix,
    range_end: prefixEnd(prefix),
    limit: 1,
    sort_order: messages.SORT.ascend,
    sort_target: messages.TARGETS.indexOf('CREATE'),
    revision,
    serializable: revision !== NOW,
  });
  const { kvs, header } = await range(store, request, call);
  return { kv: kvs?.at(0), revision: revision === NOW ? Number(header?.revision) : revision };
}

/** `Election.Observe` sends the current leader, and then every later leader and every proclamation, in order. */
export function observe(store: EtcdStore): StreamMethod {
  return stream(messages.leaderRequest, messages.leaderResponse, (outgoing, call) => {
    let observer: Observer | null = null;
    return {
      onMessage: ({ name }) => {
        if (observer !== null) throw new GrpcError('invalidArgument', 'Observe takes one request');
        observer = new Observer(store, name, outgoing, call);
      },
      onEnd: () => undefined,
      onGone: () => observer?.close(),
    };
  });
}

/** Watches the leader's key until it is deleted, and then reads who led at the revision of the deletion. */
class Observer {
  readonly #store: EtcdStore;
  readonly #name: Uint8Array;
  readonly #outgoing: Outgoing<object>;
  /** The context of everything after the first read, which depends neither on the login nor on the interceptors. */
  readonly #admitted: CallContext;
  readonly #release: () => void;
  #changes: WatchStream | null = null;
  #isOver = false;

  constructor(store: EtcdStore, name: Uint8Array, outgoing: Outgoing<object>, call: CallContext) {
    this.#release = reserveName(store, name);
    this.#store = store;
    this.#name = owned(name);
    this.#outgoing = outgoing;
    this.#admitted = { ...pastLogin(call), isIntercepted: true };
    this.#continueWith(this.#first(call));
  }

  close(): void {
    this.#isOver = true;
    this.#stopWatching();
    this.#release();
  }

  async #first(call: CallContext): Promise<Leadership> {
    // As a watch does, an observer waits for the first leader of a server that has just started.
    if (call.needsLeader) await this.#store.firstLeader();
    const prefix = prefixOf(this.#name);
    // The interceptors see both a watch and a read, because a rule may forbid either.
    const describe = (): Request => watchOf({ key: prefix, end: prefixEnd(prefix) });
    return await decideOnce(this.#store, call, describe, () => leaderOf(this.#store, this.#name, call));
  }

  #continueWith(reading: Promise<Leadership>): void {
    reading
      .then(({ kv, revision }) => {
        if (this.#isOver) return;
        if (kv !== undefined) this.#send(kv, revision);
        this.#watch(kv?.key, revision + 1);
      })
      .catch((error: unknown) => this.#outgoing.fail(error));
  }

  #send(kv: messages.KeyValue, revision: number): void {
    this.#outgoing.send({ header: this.#store.header(revision - 1), kv });
  }

  /** Watches the leader's key, or the whole queue while it is empty. */
  #watch(leader: Uint8Array | undefined, start_revision: number): void {
    if (this.#isOver) return;
    const prefix = prefixOf(this.#name);
    const keys = leader === undefined ? { key: prefix, range_end: prefixEnd(prefix) } : { key: leader };
    const hasLeader = leader !== undefined;
    const changes = new WatchStream(
      this.#store,
      {
        sendShared: ({ draft }) => this.#onEvents((draft as messages.WatchResponse).events ?? [], hasLeader),
        send: ({ canceled }) => {
          if (canceled === true) this.#onCancelled();
        },
        end: () => this.#outgoing.end(),
        fail: (error) => this.#outgoing.fail(error),
      },
      this.#admitted,
    );
    this.#changes = changes;
    changes.onMessage(messages.watchRequest.complete({ create_request: { ...keys, start_revision } }));
  }

  #onEvents(events: Iterable<messages.Event>, hasLeader: boolean): void {
    for (const { type, kv = {} } of events) {
      const revision = Number(kv.mod_revision);
      if (!hasLeader || type === DELETE) return this.#onNewLeader(revision);
      this.#send(kv, revision);
    }
  }

  #onNewLeader(revision: number): void {
    this.#stopWatching();
    const read = (at: number): Promise<Leadership> => leaderOf(this.#store, this.#name, this.#admitted, at);
    this.#continueWith(
      read(revision).catch((error: unknown) => {
        // As in etcd, a compaction between two leaders does not end the stream.
        if (error instanceof GrpcError && error.reason === 'compacted') return read(NOW);
        throw error;
      }),
    );
  }

  /** Fails the stream, or the client would wait for ever. If a permission is missing, the read has the proper error. */
  #onCancelled(): void {
    leaderOf(this.#store, this.#name, this.#admitted).then(
      () => this.#outgoing.fail(LOST),
      (error: unknown) => this.#outgoing.fail(error),
    );
  }

  #stopWatching(): void {
    this.#changes?.onGone();
    this.#changes = null;
  }
}
