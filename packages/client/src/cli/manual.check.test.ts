import { readdirSync } from 'node:fs';

import { codeSpans, ManualPage } from '@seaworthy/test-support';
import { describe, expect, it } from 'vitest';

import type { ClientErrorCode } from '../index.ts';
import { commandsOf } from './commands-in-help.test.support.ts';

describe('the manual', () => {
  it('uses only commands and flags that exist', async () => {
    const commands = new Map(await commandsOf());
    const lines = readdirSync(new URL('../../../../docs', import.meta.url), {
      recursive: true,
      encoding: 'utf8',
    })
      .filter((path) => path.endsWith('.md'))
      .flatMap((path) => ManualPage.read(path).blocks('sh'))
      .flatMap((block) => [...block.matchAll(/(?:^|\(|npx )seaworthy ([a-z][^#\n]*)/gm)]);
    expect(lines.length).toBeGreaterThan(15);
    for (const [, line = ''] of lines) {
      const [words = ''] = line.split(/ -- |'/);
      const [first = '', second = ''] = words.trim().split(/[ )]/);
      const flags = commands.get(`${first} ${second}`) ?? commands.get(first);
      expect(flags, line).toBeDefined();
      for (const [flag] of words.matchAll(/--[a-z-]+/g))
        expect([...(flags ?? []), ...(commands.get('') ?? [])], line).toContain(flag);
    }
  });

  it('lists every error code of the client', () => {
    // The codes exist only as a type; the compiler keeps this list complete.
    const codes: Record<ClientErrorCode, 0> = {
      timeout: 0,
      unavailable: 0,
      aborted: 0,
      closed: 0,
      invalid_argument: 0,
      invalid_value: 0,
      protocol: 0,
      cluster_changed: 0,
      condition_failed: 0,
      unsupported: 0,
    };
    const listed = ManualPage.read('reference/errors.md')
      .rows('client code')
      .flatMap(([code]) => codeSpans(code));
    expect(listed.sort()).toEqual(Object.keys(codes).sort());
  });
});
