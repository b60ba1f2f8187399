import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';

import { ManualPage } from '@seaworthy/test-support';
import { describe, expect, it } from 'vitest';

const packages = fileURLToPath(new URL('../../packages', import.meta.url));

/**
 * The source text of an exported type, without comments. It is read from the file, because a type cannot be imported at
 * run time.
 */
function declaration(library: string, name: string): string {
  const folder = join(packages, library, 'src');
  const pattern = new RegExp(`^export type ${name} =[^;]*;`, 'm');
  for (const file of readdirSync(folder, { recursive: true, encoding: 'utf8' })) {
    if (!file.endsWith('.ts')) continue;
    const source = readFileSync(join(folder, file), 'utf8').replaceAll(/\/\*\*[^]*?\*\/|^ *\/\/.*/gm, '');
    const [found] = pattern.exec(source) ?? [];
    if (found !== undefined) return found;
  }
  throw new Error(`${library} exports no type ${name}`);
}

describe('the reference of the libraries', () => {
  it.each([
    ['core', 'RaftErrorCode', 'guides/embed-raft.md#raft-errors'],
    ['transport-ws', 'TransportErrorCode', 'guides/embed-raft.md#transport-errors'],
    ['storage-fs', 'StorageErrorCode', 'guides/embed-raft.md#storage-errors'],
    ['porcupine', 'HistoryErrorCode', 'reference/checker.md#errors'],
    ['chaos', 'ChaosErrorCode', 'reference/chaos-test-file.md#errors'],
  ])('lists the error codes of %s', (library, type, section) => {
    const codes = declaration(library, type).match(/(?<=')\w+(?=')/g) ?? [];
    expect(ManualPage.read(section).names()).toEqual(codes.sort());
  });
});
