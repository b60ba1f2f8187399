import { chmodSync, mkdirSync, mkdtempSync, readFileSync, rmSync, statSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, expect, it } from 'vitest';
import { startKeysCli } from '../keys-cli.test.support.ts';
import { History } from './history.ts';
import { untilShown } from '../../testing/until-shown.test.support.ts';

let folder: string;

beforeEach(() => {
  folder = mkdtempSync(join(tmpdir(), 'seaworthy-history-'));
});

afterEach(() => {
  rmSync(folder, { recursive: true });
});

const modeOf = (path: string): number => statSync(path).mode & 0o777;

it('the history keeps lines for the next session, in a file that only its owner can read', () => {
  const path = join(folder, '.local', 'state', 'seaworthy', 'history');
  const history = new History({ HOME: folder });
  expect(history.read()).toEqual([]);
  for (const line of ['put a 1', 'get a', 'get a', '', ' put password x', 'put \u001b[2J x'])
    history.add(line);
  expect(new History({ HOME: folder }).read()).toEqual(['get a', 'put a 1']);
  expect(modeOf(path)).toBe(0o600);
  chmodSync(path, 0o644);
  new History({ HOME: '/none', XDG_STATE_HOME: join(folder, '.local', 'state') }).read();
  expect(modeOf(path)).toBe(0o600);
});

it('the history is limited in length', () => {
  const path = join(folder, 'seaworthy', 'history');
  mkdirSync(join(folder, 'seaworthy'));
  const lines = Array.from({ length: 50_000 }, (_, at) => `put key ${at}`);
  writeFileSync(path, lines.join('\n'));
  // A file that the user has named may be something else than a history, so it is not shortened.
  for (const [env, left] of [
    [{ SEAWORTHY_HISTORY: path }, 50_000],
    [{ XDG_STATE_HOME: folder }, 1_001],
  ] as const) {
    const read = new History(env).read();
    expect([read.length, read[0]]).toEqual([1_000, 'put key 49999']);
    expect(readFileSync(path, 'utf8').split('\n').length).toBe(left);
  }
});

it('a history file that cannot be used causes no error', () => {
  const taken = join(folder, 'file');
  writeFileSync(taken, '');
  mkdirSync(join(folder, 'folder'));
  for (const env of [
    ...[
      {},
      { HOME: '' },
      { HOME: folder, SEAWORTHY_HISTORY: '' },
      { HOME: folder, SEAWORTHY_HISTORY: 'off' },
    ],
    ...[{ HOME: taken }, { SEAWORTHY_HISTORY: join(folder, 'folder') }, { SEAWORTHY_HISTORY: '/dev/null' }],
  ]) {
    const history = new History(env);
    expect(history.read()).toEqual([]);
    history.add('get a');
    expect(history.read()).toEqual([]);
  }
});

it('the prompt remembers earlier sessions, and keeps running after a watch and a lock', async () => {
  await using kv = await startKeysCli();
  const session = (type: (write: (keys: string, expected: string) => Promise<void>) => Promise<void>) =>
    kv.run({
      args: [],
      tty: true,
      env: { XDG_STATE_HOME: folder },
      type: async (keys, screen) => {
        await untilShown(screen, 'seaworthy> ');
        await type(async (text, expected) => {
          const { length } = screen();
          keys.write(text);
          await untilShown(() => screen().slice(length), expected);
        });
        keys.write('exit\r');
      },
    });
  await session((write) => write('put k v\r', 'revision 1'));
  const { code, stderr } = await session(async (write) => {
    await write('\u001b[A', 'exit');
    await write('\u001b[A', 'put k v');
    await write('\r', 'revision 2');
    await write('watch --since 1\r', '2\tput\tk\tv');
    await write('\u0003', 'seaworthy> ');
    await write('lock jobs\r', 'holding jobs');
    await write('\u0003', 'seaworthy> ');
    await write('lease ren\t', 'renew ');
    await write('\u0003', 'seaworthy> ');
  });
  expect([code, stderr]).toEqual([0, '\r\u001b[Kwaiting for "jobs"\r\u001b[K']);
});
