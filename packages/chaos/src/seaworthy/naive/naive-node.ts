import { performance } from 'node:perf_hooks';

/** A message between naive nodes: the new value of a key. */
export interface PeerMessage {
  readonly from: string;
  readonly key: string;
  readonly value: string | null;
}

/** Sends `body` to a peer and returns its response. Rejects on timeout. */
export type SendToPeer = (peer: string, path: string, body: unknown) => Promise<unknown>;

export type NaiveWrite =
  | { readonly f: 'put' | 'append'; readonly key: string; readonly value: string }
  | { readonly f: 'delete'; readonly key: string }
  | { readonly f: 'cas'; readonly key: string; readonly expected: string | null; readonly value: string };

export interface NaiveAnswer {
  readonly succeeded: boolean;
  readonly current?: { readonly value: string } | null;
}

const SILENCE_MS = 600;

/**
 * Deliberately wrong replication: the live node with the lowest name leads, changes its own copy, sends the
 * new value to every reachable peer, and acknowledges. No terms, no log, no quorum. Every partition causes a
 * split brain, after which the copies differ for good. The checker must catch it.
 */
export class NaiveNode {
  readonly id: string;
  readonly #peers: readonly string[];
  readonly #send: SendToPeer;
  readonly #lastContact = new Map<string, number>();
  readonly #store = new Map<string, string>();

  constructor(id: string, peers: readonly string[], send: SendToPeer) {
    this.id = id;
    this.#peers = peers;
    this.#send = send;
  }

  /** The live node with the lowest name. */
  get leader(): string {
    const now = performance.now();
    const alive = this.#peers.filter((peer) => now - (this.#lastContact.get(peer) ?? -Infinity) < SILENCE_MS);
    return [this.id, ...alive].sort()[0] ?? this.id;
  }

  /** Sends a heartbeat to every peer. */
  heartbeat(): void {
    for (const peer of this.#peers) void this.#send(peer, '/alive', { from: this.id }).catch(() => undefined);
  }

  recordContact(from: string): void {
    this.#lastContact.set(from, performance.now());
  }

  read(key: string): string | null {
    return this.#store.get(key) ?? null;
  }

  copy({ key, value }: PeerMessage): void {
    if (value === null) this.#store.delete(key);
    else this.#store.set(key, value);
  }

  /** Performs a write here, or forwards it to the presumed leader. Rejects if that node does not respond. */
  async write(write: NaiveWrite): Promise<NaiveAnswer> {
    const { leader } = this;
    if (leader !== this.id) return (await this.#send(leader, '/write', write)) as NaiveAnswer;
    const current = this.read(write.key);
    if (write.f === 'cas' && current !== write.expected)
      return { succeeded: false, current: current === null ? null : { value: current } };
    const value = valueAfter(write, current);
    this.copy({ from: this.id, key: write.key, value });
    const copies = this.#peers.map((peer) =>
      this.#send(peer, '/copy', { from: this.id, key: write.key, value }),
    );
    await Promise.allSettled(copies);
    return { succeeded: write.f !== 'delete' || current !== null };
  }
}

function valueAfter(write: NaiveWrite, current: string | null): string | null {
  switch (write.f) {
    case 'put':
    case 'cas':
      return write.value;
    case 'append':
      return `${current ?? ''}${write.value}`;
    case 'delete':
      return null;
  }
}
