import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';

import { expect, it, onTestFinished } from 'vitest';

import { readJsonFile } from '../cli/files.ts';
import { planBuilds } from '../runner/environment/containers/compose/images/plan-builds.ts';
import { ownProjectName } from '../runner/environment/containers/compose/model/own-project-name.ts';
import { readModel } from '../runner/environment/containers/compose/model/read-model.ts';
import { readHistoryFile } from '../runner/history/reader.ts';

async function save(name: string, bytes: Buffer): Promise<string> {
  const folder = await mkdtemp(join(tmpdir(), 'text-file-'));
  onTestFinished(() => rm(folder, { recursive: true }));
  await writeFile(join(folder, name), bytes);
  return join(folder, name);
}

async function read(bytes: Buffer): Promise<unknown> {
  return await readJsonFile(await save('a.json', bytes), { unreadable: 'cannot read' });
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
  await expect(read(Buffer.from('{\n"name": "café"}', 'latin1'))).rejects.toThrow(
    'line 2, column 13: expected text in UTF-8, found the byte 0xe9; save the file as UTF-8',
  );
});

it.each<[string, (path: string) => Promise<unknown>]>([
  ['history.jsonl', readHistoryFile],
  ['compose.yaml', (path) => readModel({ run: () => Promise.resolve('services: {}') }, [path], [])],
  ['.env', (path) => ownProjectName([path], undefined)],
  [
    'Dockerfile',
    (path) =>
      planBuilds(
        { services: { app: { build: { context: dirname(path) } } } },
        { project: 'shop', scratch: dirname(path), onCaveat: () => expect.unreachable() },
      ),
  ],
])('a %s in another encoding is refused', async (name, use) => {
  const path = await save(
    name,
    Buffer.from('{"process":0,"type":"invoke","f":"put","key":"k","value":"é"}', 'latin1'),
  );
  await expect(use(path)).rejects.toThrow(new RegExp(`${name}.*found the byte 0xe9`));
});

it('the name of a project is found in a .env with a byte order mark', async () => {
  const path = await save('.env', Buffer.from('\uFEFFCOMPOSE_PROJECT_NAME=shop\r\n'));
  expect(await ownProjectName([path], undefined)).toBe('shop');
});
