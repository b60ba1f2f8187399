import { expect, it, vi } from 'vitest';

import { Replica } from '../../testing/replica.ts';
import { encodeAccess, type PermissionText } from '../access/changes.ts';
import { NEWEST_LEVEL } from '../entries/level.ts';
import { KvStateMachine } from '../kv-state-machine.ts';

async function chunksOf({ machine }: Replica): Promise<Uint8Array[]> {
  const chunks: Uint8Array[] = [];
  for await (const chunk of machine.snapshot()) chunks.push(chunk);
  return chunks;
}

async function* cut(all: Uint8Array, size: number): AsyncGenerator<Uint8Array> {
  for (let at = 0; at < all.length; at += size) yield all.subarray(at, at + size);
}

it('the header is the JSON that every release writes, and is read from chunks of any size', async () => {
  const name = 'a"{[\\]}\u20ac\n\\';
  const permissions: PermissionText[] = [
    { key: '', end: '', read: true, write: false },
    { key: '/w==', end: null, read: false, write: true },
    { key: 'YWI=', end: 'YWJjZA==', read: true, write: true },
  ];
  const replica = new Replica(NEWEST_LEVEL);
  replica.apply(encodeAccess({ do: 'set-role', name, permissions }));
  replica.apply(encodeAccess({ do: 'set-role', name: 'empty', permissions: [] }));
  replica.apply(encodeAccess({ do: 'set-user', name, roles: [name] }));
  replica.apply(encodeAccess({ do: 'add-token', id: 't', user: name, hash: 'h', ttlMs: 5, note: name }));
  const all = Buffer.concat(await chunksOf(replica));
  const header = all.toString('utf8', 5, 5 + all.readUInt32LE());
  const access = {
    isOn: false,
    revision: 4,
    users: [[name, { password: null, roles: [name] }]],
    roles: [
      [name, permissions],
      ['empty', []],
    ],
    tokens: [['t', { user: name, hash: 'h', endsAt: 5, note: name }]],
  };
  expect(header.slice(header.indexOf('"access"'))).toBe(JSON.stringify({ access }).slice(1));
  for (const size of [1, 2, 7, 5 + Buffer.byteLength(header), all.length]) {
    const restored = new KvStateMachine();
    await restored.restore(cut(all, size));
    expect(restored.hash()).toBe(replica.machine.hash());
  }
});

it('a large role is written and parsed in small pieces', async () => {
  const permissions = Array.from({ length: 2_000 }, (_, at) => {
    return { key: Buffer.from(`${at}`.padEnd(1_000)).toString('base64'), end: null, read: true, write: true };
  });
  const replica = new Replica(NEWEST_LEVEL);
  replica.apply(encodeAccess({ do: 'set-role', name: 'large', permissions }));
  const chunks = await chunksOf(replica);
  expect(Math.max(...chunks.map(({ length }) => length))).toBeLessThan(300_000);
  const parse = vi.spyOn(JSON, 'parse');
  const restored = new KvStateMachine();
  await restored.restore(cut(Buffer.concat(chunks), 65_536));
  const longest = Math.max(...parse.mock.calls.map(([text]) => text.length));
  parse.mockRestore();
  expect(longest).toBeLessThan(20_000);
  expect(restored.hash()).toBe(replica.machine.hash());
});
