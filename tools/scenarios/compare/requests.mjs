const NAMES = ['a', 'a/1', 'a/2', 'a/3', 'b', 'b/1', 'c', '\0', 'ÿ', 'z'];
const ENDS = ['\0', 'a0', 'b', 'b0', 'd', 'a', 'zz'];
/** Some of these ids have more digits than a JavaScript number can hold exactly. */
const LEASES = ['1', '2', '3', '4', '9007199254740993', '7587875555127001862'];

const base64 = (text) => Buffer.from(text).toString('base64');

/** Generates random requests for etcd's JSON gateway. The same seed gives the same requests. */
export class Requests {
  #state;
  #revision = 1;
  #value = 0;

  constructor(seed) {
    this.#state = seed * 2_654_435_761;
  }

  /** A random number from 0 up to, but not including, `most` (mulberry32). */
  #below(most) {
    this.#state = (this.#state + 0x6d2b79f5) | 0;
    let mixed = Math.imul(this.#state ^ (this.#state >>> 15), 1 | this.#state);
    mixed = (mixed + Math.imul(mixed ^ (mixed >>> 7), 61 | mixed)) ^ mixed;
    return (((mixed ^ (mixed >>> 14)) >>> 0) / 2 ** 32) * most;
  }

  #one(items) {
    return items[Math.floor(this.#below(items.length))];
  }

  #is(chance) {
    return this.#below(1) < chance;
  }

  /** Includes the fields only with the probability `chance`. */
  #maybe(chance, fields) {
    return this.#is(chance) ? fields() : {};
  }

  /** Records the store's current revision from an answer. */
  saw({ header }) {
    this.#revision = Math.max(this.#revision, Number(header?.revision ?? 0));
  }

  next() {
    const makers = [
      [30, () => ({ path: 'kv/put', body: this.#put() })],
      [25, () => ({ path: 'kv/range', body: this.#range() })],
      [8, () => ({ path: 'kv/deleterange', body: this.#delete() })],
      [25, () => ({ path: 'kv/txn', body: this.#txn(0) })],
      [1, () => ({ path: 'kv/compaction', body: { revision: String(this.#someRevision()) } })],
      [
        4,
        () => ({
          path: 'lease/grant',
          body: { ID: this.#lease(), TTL: this.#one(['600', '1000', '9000000001']) },
        }),
      ],
      [2, () => ({ path: 'lease/revoke', body: { ID: this.#lease() } })],
      [1, () => ({ path: 'lease/leases', body: {} })],
      [
        1,
        () =>
          this.#one([
            { path: 'kv/range', body: {} },
            { path: 'kv/txn', body: { success: [{}] } },
            { path: 'kv/txn', body: {} },
          ]),
      ],
    ];
    let left = this.#below(makers.reduce((sum, [weight]) => sum + weight, 0));
    for (const [weight, make] of makers) if ((left -= weight) < 0) return make();
    throw new Error('the weights do not add up');
  }

  watch() {
    return {
      body: {
        create_request: {
          key: base64('a'),
          range_end: base64('zz'),
          start_revision: String(this.#revision + 1),
          ...this.#maybe(0.5, () => ({ prev_kv: true })),
          ...this.#maybe(0.3, () => ({ filters: [this.#one(['NOPUT', 'NODELETE'])] })),
        },
      },
    };
  }

  /** The final change, which all watches receive: a new key is put, and deleted again in the next revision. */
  end() {
    const body = { key: base64('the end') };
    return [
      { path: 'kv/put', body },
      { path: 'kv/deleterange', body },
    ];
  }

  #someRevision() {
    return Math.floor(this.#below(this.#revision + 2));
  }

  #lease() {
    return this.#one(LEASES);
  }

  #key() {
    return { key: base64(this.#one(NAMES)) };
  }

  #keys() {
    return { ...this.#key(), ...this.#maybe(0.6, () => ({ range_end: base64(this.#one(ENDS)) })) };
  }

  #put() {
    return {
      ...this.#key(),
      ...this.#maybe(0.95, () => ({ value: base64(`value ${this.#is(0.3) ? 1 : this.#value++}`) })),
      ...this.#maybe(0.15, () => ({ lease: this.#lease() })),
      ...this.#maybe(0.3, () => ({ prev_kv: true })),
      ...this.#maybe(0.05, () => ({ ignore_value: true })),
      ...this.#maybe(0.05, () => ({ ignore_lease: true })),
    };
  }

  #range() {
    const revision = () => String(this.#someRevision());
    return {
      ...this.#keys(),
      ...this.#maybe(0.3, () => ({ limit: this.#one(['0', '1', '2', '5', '-1']) })),
      ...this.#maybe(0.2, () => ({ revision: revision() })),
      ...this.#maybe(0.3, () => ({ sort_order: this.#one(['NONE', 'ASCEND', 'DESCEND']) })),
      ...this.#maybe(0.3, () => ({ sort_target: this.#one(['KEY', 'VERSION', 'CREATE', 'MOD', 'VALUE']) })),
      ...this.#maybe(0.1, () => ({ keys_only: true })),
      ...this.#maybe(0.1, () => ({ count_only: true })),
      ...this.#maybe(0.1, () => ({ serializable: true })),
      ...this.#maybe(0.1, () => ({ min_mod_revision: revision() })),
      ...this.#maybe(0.1, () => ({ max_mod_revision: revision() })),
      ...this.#maybe(0.1, () => ({ min_create_revision: revision() })),
      ...this.#maybe(0.1, () => ({ max_create_revision: revision() })),
    };
  }

  #delete(isInner = false) {
    const keys = this.#keys();
    // Avoid a known difference: after deleting a range without an end, etcd allows a put to that range in the same
    // transaction, but this store does not.
    if (isInner && keys.range_end === base64('\0')) delete keys.range_end;
    return { ...keys, ...this.#maybe(0.4, () => ({ prev_kv: true })) };
  }

  #txn(depth) {
    const list = (most, make) => Array.from({ length: Math.floor(this.#below(most)) }, make);
    const operation = () => {
      const kind = Math.floor(this.#below(depth < 2 ? 8 : 7));
      if (kind < 3) return { request_put: this.#put() };
      if (kind < 6) return { request_range: this.#range() };
      if (kind === 6) return { request_delete_range: this.#delete(true) };
      return { request_txn: this.#txn(depth + 1) };
    };
    return {
      compare: list(3, () => this.#compare()),
      success: list(4, operation),
      failure: list(3, operation),
    };
  }

  #compare() {
    const number = () => String(this.#is(0.5) ? Math.floor(this.#below(3)) : this.#someRevision());
    const [target, operand] = this.#one([
      ['VERSION', { version: number() }],
      ['CREATE', { create_revision: number() }],
      ['MOD', { mod_revision: number() }],
      ['VALUE', { value: base64(`value ${Math.floor(this.#below(3))}`) }],
      ['LEASE', { lease: this.#is(0.5) ? '0' : this.#lease() }],
    ]);
    const range = this.#is(0.2) ? this.#keys() : this.#key();
    return { ...range, target, result: this.#one(['EQUAL', 'GREATER', 'LESS', 'NOT_EQUAL']), ...operand };
  }
}
