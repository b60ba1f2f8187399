import { readdirSync } from 'node:fs';

import { codeSpans, ManualPage } from '@seaworthy/test-support';
import { describe, expect, it } from 'vitest';

import type { ClientErrorCode } from '../index.ts';
import { runProgram } from './run-program.test.support.ts';

const page = ManualPage.read('reference/cli.md');

async function helpOf(path: readonly string[]): Promise<string> {
  return (await runProgram({ args: [...path, '--help'] })).stdout;
}

function flagsIn(help: string): string[] {
  const flags = [...help.matchAll(/^ {2}(?:-\w, )?(--[a-z-]+)/gm)].map(([, flag = '']) => flag);
  return flags.filter((flag) => flag !== '--help').sort();
}

/** The flags of every command below `path`, by its words. A group without flags, such as `member`, is left out. */
async function commandsOf(path: readonly string[] = []): Promise<[string, string[]][]> {
  const [own = '', listing = ''] = (await helpOf(path)).split(/^Commands:$/m);
  const flags = flagsIn(own.split(/^Global Options:$/m)[0] ?? '');
  const names = [...(listing.split('\n\n')[0] ?? '').matchAll(/^ {2}(?!help )([a-z-]+)/gm)];
  const found: [string, string[]][] = names.length === 0 || flags.length > 0 ? [[path.join(' '), flags]] : [];
  for (const [, name = ''] of names) found.push(...(await commandsOf([...path, name])));
  return found;
}

describe('the manual', () => {
  it('lists every command with its flags', async () => {
    const global = page.rows('flag').flatMap(([flag]) => codeSpans(flag));
    const listed = page
      .rows('command')
      .map(([usage, , flags]) => [
        /^[a-z -]+/.exec(codeSpans(usage)[0] ?? '')?.[0].trim(),
        codeSpans(flags).sort(),
      ]);
    expect(Object.fromEntries([['', global.sort()], ...listed])).toEqual(
      Object.fromEntries(await commandsOf()),
    );
  });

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
