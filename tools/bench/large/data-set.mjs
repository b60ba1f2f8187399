import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';

import { inBatches } from '../load/in-parallel.mjs';
import { MIB } from '../numbers.mjs';

const [LEAST_BYTES, MOST_BYTES] = [2048, 8192];
const POOL_BYTES = 16 * MIB;
const POOL = randomBytes(POOL_BYTES + MOST_BYTES);

export const keyOf = (number) => `/registry/objects/default/${String(number).padStart(9, '0')}`;

/** What a store should hold. A value follows from the number and the version of its key, so none has to be kept. */
export class DataSet {
  #versions;

  constructor(mebibytes) {
    this.keys = Math.ceil((mebibytes * MIB) / ((LEAST_BYTES + MOST_BYTES) / 2));
    this.#versions = new Uint8Array(this.keys);
  }

  /** Concurrent writes of a key must have the same `version`, since their order is unknown. */
  write(client, number, version = this.#versions[number]) {
    this.#versions[number] = version;
    return client.put(keyOf(number), this.#valueOf(number));
  }

  /** Compares every key and value. The reads are serializable, so they see this server's own copy. */
  async verify(client) {
    assert.equal(
      (await client.range({ limit: 1, serializable: true })).count,
      this.keys,
      'the number of keys differs',
    );
    await inBatches({ to: this.keys, size: 500, width: 2 }, async (numbers) => {
      const { entries } = await client.range({
        key: keyOf(numbers[0]),
        end: keyOf(numbers.at(-1) + 1),
        serializable: true,
      });
      assert.deepEqual(
        entries.map(({ key }) => key),
        numbers.map(keyOf),
      );
      for (const [at, { key, value }] of entries.entries())
        assert.ok(value.equals(this.#valueOf(numbers[at])), `the value of ${key} differs`);
    });
  }

  #valueOf(number) {
    const hash = Math.imul(number + this.#versions[number] * this.keys, 0x9e3779b1) >>> 0;
    const start = hash % POOL_BYTES;
    return POOL.subarray(start, start + LEAST_BYTES + (hash % (MOST_BYTES - LEAST_BYTES + 1)));
  }
}
