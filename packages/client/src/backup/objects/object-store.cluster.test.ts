import { randomBytes } from 'node:crypto';
import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';

import { hasObjectStore, startObjectStore } from '@seaworthy/test-support/servers';
import { afterAll, beforeAll, describe, expect, it, vi } from 'vitest';

import { openStore } from './locations.ts';
import { piecesOf, type ObjectStore, type StoredObject } from './object-store.ts';

const MIB = 1_048_576;

async function all<Item>(items: AsyncIterable<Item>): Promise<Item[]> {
  const list: Item[] = [];
  for await (const item of items) list.push(item);
  return list;
}

for (const kind of ['directory', 'minio', 'seaweedfs'] as const)
  describe.skipIf(kind !== 'directory' && !hasObjectStore(kind))(`objects in ${kind}`, () => {
    let store: ObjectStore;
    let stop: () => Promise<void>;

    beforeAll(async () => {
      if (kind === 'directory') {
        const directory = await mkdtemp(join(tmpdir(), 'seaworthy-objects-'));
        stop = () => rm(directory, { recursive: true });
        store = await openStore(join(directory, 'not/yet/there'));
        return;
      }
      const server = await startObjectStore(kind);
      ({ stop } = server);
      for (const [name, value] of Object.entries(server.env)) vi.stubEnv(name, value);
      store = await openStore(`s3://${server.bucket}/a prefix/with %41 + ü`);
    }, 120_000);

    afterAll(async () => {
      store.close();
      vi.unstubAllEnvs();
      await stop();
    });

    it('are created by exactly one of several writers', async () => {
      for (const name of ['race/1', 'race/2', 'race/3']) {
        const won = await Promise.all(
          [0, 1, 2, 3, 4, 5].map((each) => store.create(name, Uint8Array.of(each))),
        );
        expect(won.filter(Boolean)).toHaveLength(1);
        expect(await store.read(name)).toEqual(Buffer.of(won.indexOf(true)));
      }
    });

    it('are listed in order across pages, and from a name on', async () => {
      const names = Array.from({ length: 1_010 }, (_, at) => String(at).padStart(4, '0'));
      for (let at = 0; at < names.length; at += 50)
        await Promise.all(
          names.slice(at, at + 50).map((name) => store.create(`many/${name}`, Uint8Array.of(1))),
        );
      expect(await all(store.list('many/'))).toEqual(names);
      expect(await all(store.list('many/', '1007'))).toEqual(['1008', '1009']);
      expect(await all(store.list(''))).toContain('many/');
      expect(await all(store.list('none/'))).toEqual([]);
    });

    it.each([0, 8 * MIB, 17 * MIB + 1])('of %d bytes come back unchanged', async (size) => {
      const bytes = randomBytes(size);
      await store.write('large', [bytes.subarray(0, 3 * MIB + 7), bytes.subarray(3 * MIB + 7)]);
      const pieces = await all(piecesOf((await store.open('large')) as StoredObject));
      expect(Buffer.concat(pieces).equals(bytes)).toBe(true);
    });

    it('do not appear if their source fails halfway', async () => {
      function* failing(): Generator<Buffer> {
        yield Buffer.alloc(9 * MIB);
        throw new Error('the source has failed');
      }
      await expect(store.write('half', failing())).rejects.toThrow('the source has failed');
      expect([await store.has('half'), await store.read('half'), await store.open('half')]).toEqual([
        false,
        null,
        null,
      ]);
      await store.delete('half');
    });
  });
