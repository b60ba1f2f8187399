import * as fc from 'fast-check';
import { expect, it } from 'vitest';

import { jsonResponse } from '../http/json-response.ts';
import { chunksOf, listText, valueMembers } from './json-text.ts';

const now = (): Promise<void> => Promise.resolve();

it('streamed JSON equals the output of JSON.stringify, however long its parts are', async () => {
  const value = fc.string({
    unit: fc.constantFrom('"', '\\', '\n', '\u0001', 'a', 'ü', '€', '😀'),
    minLength: 1,
  });
  await fc.assert(
    fc.property(fc.array(value), fc.constantFrom(1, 20_000), async (values, times) => {
      const texts = values.map((each) => each.repeat(times));
      const items = listText(texts, (each) => valueMembers(Buffer.from(each), 'utf8'));
      const response = jsonResponse({ items, none: undefined, more: [null, 1] }, now);
      const expected = { items: texts.map((each) => ({ value: each, encoding: 'utf8' })), more: [null, 1] };
      expect(await response.text()).toBe(JSON.stringify(expected));
    }),
    { numRuns: 30 },
  );
});

it('a value is written in base64 if it is not UTF-8, or if base64 is requested', async () => {
  for (const bytes of [Buffer.from([255, 1]), Buffer.alloc(200_000, 254)]) {
    const written = { value: bytes.toString('base64'), encoding: 'base64' };
    expect(await jsonResponse(valueMembers(bytes, 'utf8'), now).json()).toEqual(written);
  }
  const text = Buffer.from('x'.repeat(100_000));
  const response = jsonResponse(valueMembers(text, 'base64'), now);
  expect(await response.json()).toEqual({ value: text.toString('base64'), encoding: 'base64' });
});

it('streaming JSON yields to the event loop from the fourth chunk on', async () => {
  let steps = 0;
  const throttle = async (): Promise<void> => void steps++;
  const items = Array.from({ length: 20_000 }, (_, number) => ({ number }));
  let length = 0;
  for await (const chunk of chunksOf(
    listText(items, (item) => item),
    throttle,
  ))
    length += chunk.length;
  expect(length).toBe(JSON.stringify(items).length);
  expect(steps).toBe(Math.floor(length / 65_536) - 3);
});
