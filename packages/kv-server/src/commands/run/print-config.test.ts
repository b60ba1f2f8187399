import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';

import { afterEach, expect, it, onTestFinished, vi } from 'vitest';

import { run } from './run.ts';

afterEach(() => vi.restoreAllMocks());

/** What `--print-config` writes to standard output and standard error. */
async function printed(...argv: readonly string[]): Promise<string> {
  const writes = [process.stdout, process.stderr].map((stream) =>
    vi.spyOn(stream, 'write').mockReturnValue(true),
  );
  await run(['--print-config', ...argv]);
  return writes.flatMap(({ mock }) => mock.calls.map(([text]) => String(text))).join('');
}

it.each([
  ['--trace-url=http://user:hidden@example.com/otlp?token=hidden', 'http://…@example.com/otlp?…'],
  ['--advertise-clients=http://user:hidden@example.com', 'http://…@example.com'],
  ['--trace-url=ftp://example.com?token=hidden', 'trace-url: expected a URL'],
  ['--join=http://user:hidden,hidden@example.com', 'join: expected host:port'],
  ['http://user:hidden@example.com', 'expected a flag'],
])('the secrets in %s are not printed', async (argument, shown) => {
  const text = await printed(argument);
  expect(text).toContain(shown);
  expect(text).not.toContain('hidden');
});

it('a syntax error in the configuration file does not quote the file', async () => {
  const directory = mkdtempSync(join(tmpdir(), 'seaworthy-config-'));
  onTestFinished(() => rmSync(directory, { recursive: true }));
  const file = join(directory, 'options.json');
  writeFileSync(file, '{ "trace-url": ["http://example.com?token=hidden",] }');
  const text = await printed('--config', file);
  expect(text).toContain('expected JSON');
  expect(text).not.toContain('hidden');
});
