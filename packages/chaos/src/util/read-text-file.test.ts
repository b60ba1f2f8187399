import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';

import { expect, it, onTestFinished } from 'vitest';

import { readJsonFile } from '../cli/files.ts';

async function read(bytes: Buffer): Promise<unknown> {
  const folder = await mkdtemp(join(tmpdir(), 'text-file-'));
  onTestFinished(() => rm(folder, { recursive: true }));
  await writeFile(join(folder, 'a.json'), bytes);
  return await readJsonFile(join(folder, 'a.json'), { unreadable: 'cannot read' });
}

it('an experiment file with a byte order mark can be read, in UTF-8 and in UTF-16', async () => {
  const text = '\uFEFF{"name": "café"}\r\n';
  for (const bytes of [
    Buffer.from(text),
    Buffer.from(text, 'utf16le'),
    Buffer.from(text, 'utf16le').swap16(),
  ])
    expect(await read(bytes)).toEqual({ name: 'café' });
});

it('an experiment file in another encoding is refused, and the error names the line', async () => {
  await expect(read(Buffer.from('{\n"name": "café"}', 'latin1'))).rejects.toThrow('line 2 is not UTF-8');
});
