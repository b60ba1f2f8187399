import { afterEach, expect, it, vi } from 'vitest';

import { readConfiguration } from '../config/configuration.ts';

afterEach(() => void vi.restoreAllMocks());

function send(url: string): Promise<void> | undefined {
  const result = readConfiguration({
    argv: ['--trace-url', url],
    env: {},
    hostname: 'h',
    readFile: () => new Uint8Array(),
  });
  if (!result.ok) throw new Error(result.mistakes.join('\n'));
  return result.configuration.tracing?.send('{}');
}

it.each([
  ['', '/v1/traces'],
  ['/otlp', '/otlp/v1/traces'],
  ['/otlp/', '/otlp/v1/traces'],
  ['/v1/traces', '/v1/traces'],
  ['/otlp?token=a', '/otlp/v1/traces?token=a'],
])('the exporter turns the --trace-url path "%s" into the endpoint %s', async (given, expected) => {
  const fetched = vi.spyOn(globalThis, 'fetch').mockResolvedValue(new Response('{}'));
  await send(`http://127.0.0.1:4318${given}`);
  expect((fetched.mock.calls[0]?.[0] as URL).href).toBe(`http://127.0.0.1:4318${expected}`);
});

it("the exporter keeps the URL's query string out of its errors, because they are logged", async () => {
  vi.spyOn(globalThis, 'fetch').mockResolvedValue(new Response('', { status: 401 }));
  await expect(send('http://127.0.0.1:4318?token=a')).rejects.toThrow('/v1/traces answers with status 401');
});
