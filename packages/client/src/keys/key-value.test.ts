import { inspect } from 'node:util';

import { describe, expect, it } from 'vitest';

import { encodingOf } from './backend.ts';
import type { KeyValue } from './key-value.ts';
import { list } from './list.ts';
import { found, item, scripted } from './scripted-backend.test.support.ts';

const bytesOf = (text: string): Uint8Array => new TextEncoder().encode(text);

async function listed(): Promise<KeyValue[]> {
  const items = [{ ...item('app/é', 3, 7), value: bytesOf('{"a":1}') }, item('app/z', 4)];
  const backend = scripted(() => ({ revision: 9, outcome: found(...items) }));
  const all: KeyValue[] = [];
  for await (const each of list(backend, encodingOf(bytesOf('app/')), {})) all.push(each);
  return all;
}

describe('a key that was read', () => {
  it("exposes only its own bytes of the response, without the scope's prefix", async () => {
    const [first, second] = await listed();
    expect([first?.keyBytes, first?.value, first?.json()]).toEqual([
      bytesOf('é'),
      bytesOf('{"a":1}'),
      { a: 1 },
    ]);
    expect([second?.key, second?.text]).toEqual(['z', '']);
  });

  it('shows its key and its text in JSON and on the console', async () => {
    const [first] = await listed();
    const numbers = { revision: 9, createRevision: 3, modRevision: 3, version: 1, lease: 7 };
    const shown = { key: 'é', text: '{"a":1}', ...numbers };
    expect(JSON.parse(JSON.stringify(first))).toEqual(shown);
    expect(inspect(first)).toBe(inspect(shown));
  });
});
