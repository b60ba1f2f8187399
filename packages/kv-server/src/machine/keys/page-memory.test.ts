import { expect, it, vi } from 'vitest';

import { bytes, put, Replica } from '../../testing/replica.ts';
import { KvStateMachine } from '../kv-state-machine.ts';
import { PageMemory } from './page-memory.ts';

it.each([5_000, 100_000])(
  'the store reuses only pages that no snapshot or reader still needs (values of %i bytes)',
  async (size) => {
    const replica = new Replica(5);
    const { machine } = replica;
    const overwrite = (letter: string, step = 1): void => {
      for (let key = 0; key < 3_000_000 / size; key += step) replica.do(put(`${key}`, letter.repeat(size)));
    };
    overwrite('a');
    machine.store.compact(machine.revision);
    overwrite('b', 3);
    const [hash, chunks, view] = [machine.hash(), machine.snapshot(), machine.get(bytes('1')).current?.value];
    const free = vi.spyOn(PageMemory.prototype, 'free');
    let freedByCapture = 0;
    async function* besideWrites(): AsyncIterable<Uint8Array> {
      for await (const chunk of chunks) {
        freedByCapture += free.mock.calls.length;
        overwrite('c');
        machine.store.compact(machine.revision);
        while (machine.store.reclaim(100));
        free.mockClear();
        yield chunk;
      }
    }
    const copy = new KvStateMachine();
    await copy.restore(besideWrites()).finally(() => free.mockRestore());
    expect([copy.hash(), String(Buffer.from(view ?? []))]).toEqual([hash, 'a'.repeat(size)]);
    expect(freedByCapture).toBeGreaterThan(8);
  },
);
