import { expect, it } from 'vitest';
import { startKeysCli } from '../keys-cli.test.support.ts';

it('the prompt accepts commands in upper or lower case, and leaves the case of their arguments unchanged', async () => {
  await using kv = await startKeysCli();
  const stdin = 'SET GET LIST\nGet GET\nKEYS\nHELP PUT\nLEASE HELP GRANT\nQUIT\nnonsense\n';
  const { stdout, stderr } = await kv.run({ args: [], stdin });
  expect(stderr).toBe('');
  expect(stdout).toMatch(/LIST\n?GET\nUsage: seaworthy put.*Usage: seaworthy lease grant/s);
});
