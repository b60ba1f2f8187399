import { until } from '@seaworthy/test-support';
import { expect, it } from 'vitest';

import { startKeysCli } from '../keys-cli.test.support.ts';

it('imports the last line of a key, and exports it', async () => {
  await using kv = await startKeysCli();
  const last = '{"key":"a","valueBase64":"/w=="}\n';
  expect((await kv.run({ args: ['import', '-'], stdin: `{"key":"a","value":"1"}\r\n\n${last}` })).code).toBe(
    0,
  );
  expect(await kv.out('export')).toBe(last);
});

it.each(['{"key":"","value":"1"}', '{"key":"b","valueBase64":"?"}'])(
  'names the line %s, though the input goes on',
  async (line) => {
    await using kv = await startKeysCli();
    const { code, stderr } = await kv.run({
      args: ['import'],
      type: async (input) => {
        input.write(`{"key":"a","value":"1"}\n${line}\n`);
        await until('the key a', () => kv.cli('get', 'a'), { accept: ({ code }) => code === 0 });
        input.end('{"key":"c","value":"1"}\n');
      },
    });
    expect([code, stderr.split('.')[0]]).toEqual([2, 'stopped near line 2; 1 keys are written']);
  },
);
