import { once } from 'node:events';
import { mkdtemp, readdir, readFile, rename, rm, writeFile } from 'node:fs/promises';
import { createServer, type RequestListener } from 'node:http';
import type { AddressInfo } from 'node:net';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';

import { expect, it, onTestFinished, vi } from 'vitest';

import { readBackupHeader } from '../../backup/backup-file.ts';
import { openFile } from '../../backup/objects/directory-store.ts';
import { BackupWriter, openBackup } from '../../backup/index.ts';
import { runProgram } from '../run-program.test.support.ts';
import { untilShown } from '../../testing/until-shown.test.support.ts';

async function serve(listener: RequestListener): Promise<string> {
  const server = createServer(listener).listen(0, '127.0.0.1');
  await once(server, 'listening');
  onTestFinished(() => server.close().closeAllConnections());
  return `127.0.0.1:${(server.address() as AddressInfo).port}`;
}

it('backup --every keeps the newest backup of a series, and leaves files with other names alone', async () => {
  const answer = { cluster: 'c', id: 'i', revision: 1, keys: 0, release: '', isLast: true };
  const endpoints = await serve((_, response) => response.end(JSON.stringify(answer)));
  const folder = await mkdtemp(join(tmpdir(), 'seaworthy-backups-'));
  onTestFinished(() => rm(folder, { recursive: true }));
  const [old, named] = ['2001-01-01T00-00-00Z.seaworthy-backup', 'before-upgrade.seaworthy-backup'];
  for (const name of [old, `${old}.part`, named]) await writeFile(join(folder, name), '');
  let interrupt = (): void => undefined;
  await runProgram({
    args: ['backup', folder, '--every', '1h', '--keep', '1'],
    endpoints,
    onInterruptible: (given) => (interrupt = given),
    type: async (_, screen) => {
      await untilShown(screen, 'revision 1');
      interrupt();
    },
  });
  expect((await readdir(folder)).sort()).toEqual([
    expect.stringMatching(/^(?!2001).*Z\.seaworthy-backup$/),
    named,
  ]);
});

it('backup --keep without --every deletes old backups only if the new backup succeeds', async () => {
  const answer = { cluster: 'c', id: 'i', revision: 1, keys: 0, release: '', isLast: true };
  const denial = { code: 'permission_denied', error: 'no' };
  let isDenied = true;
  const endpoints = await serve((_, response) =>
    response.writeHead(isDenied ? 403 : 200).end(JSON.stringify(isDenied ? denial : answer)),
  );
  const folder = dirname(await newFile());
  const old = ['2001', '2002', '2003'].map((year) => `${year}-01-01T00-00-00Z.seaworthy-backup`);
  for (const name of old) await writeFile(join(folder, name), '');
  const backUp = (to: string): ReturnType<typeof runProgram> =>
    runProgram({ args: ['backup', to, '--keep', '2'], endpoints });

  expect((await backUp(folder)).code).toBe(1);
  expect((await readdir(folder)).sort()).toEqual(old);
  isDenied = false;
  expect((await backUp(folder)).code).toBe(0);
  expect((await readdir(folder)).sort()).toEqual([old[2], expect.stringMatching(/^(?!200).*-backup$/)]);
  expect((await backUp(join(folder, 'file'))).stderr).toContain('a directory that exists');
});

it('backup --keep never deletes the last backup of a cluster that was replaced by an empty cluster', async () => {
  const answer = { cluster: 'c', id: 'i', revision: 0, keys: 0, release: '', isLast: true };
  const endpoints = await serve((_, response) => response.end(JSON.stringify(answer)));
  const folder = dirname(await newFile());
  const nameOf = (year: number): string => `${year}-01-01T00-00-00Z.seaworthy-backup`;
  const warnings: boolean[] = [];
  for (const [at, revision] of [800, 900, 1, 1, 1000].entries()) {
    answer.revision = revision;
    const args = ['backup', folder, '--keep', '2', '--json'];
    const { stdout, stderr } = await runProgram({ args, endpoints });
    warnings.push(stderr.includes(nameOf(2001)));
    await rename((JSON.parse(stdout) as { file: string }).file, join(folder, nameOf(2000 + at)));
  }
  expect((await readdir(folder)).sort()).toEqual([
    nameOf(2001),
    `${nameOf(2001)}.keep`,
    nameOf(2003),
    nameOf(2004),
  ]);
  expect(warnings).toEqual([false, false, true, false, false]);
});

it.each([
  ['ahead', [2001, 2099, 2003, 2004, 2005]],
  ['behind', [2001, 2002, 1970, 2004, 2005]],
])('backup --keep keeps the latest backups even if the clock was %s during one of them', async (_, years) => {
  const answer = { cluster: 'c', id: 'i', revision: 0, keys: 0, release: '', isLast: true };
  const endpoints = await serve((__, response) => response.end(JSON.stringify(answer)));
  const folder = dirname(await newFile());
  const now = vi.spyOn(Date.prototype, 'toISOString');
  onTestFinished(() => now.mockRestore());
  for (const [at, year] of years.entries()) {
    answer.revision++;
    now.mockReturnValue(`${year}-01-01T00:00:00.000Z`);
    expect(await runProgram({ args: ['backup', folder, '--keep', '2'], endpoints })).toMatchObject({
      code: 0,
      stderr: '',
    });
    const kept = (await readdir(folder)).filter((name) => name !== '.order').map((name) => parseInt(name));
    expect(kept.sort()).toEqual(years.slice(Math.max(0, at - 1), at + 1).sort());
  }
  expect(await readdir(folder)).toHaveLength(2);
});

it('backup --keep overwrites no backup when a corrected clock shows the same time again', async () => {
  const answer = { cluster: 'c', id: 'i', revision: 0, keys: 0, release: '', isLast: true };
  const endpoints = await serve((_, response) => response.end(JSON.stringify(answer)));
  const folder = dirname(await newFile());
  vi.useFakeTimers({ toFake: ['Date'], now: Date.UTC(2001, 0) });
  onTestFinished(() => void vi.useRealTimers());
  const warnings: boolean[] = [];
  for (const revision of [900, 1, 2]) {
    answer.revision = revision;
    const { stderr } = await runProgram({ args: ['backup', folder, '--keep', '2'], endpoints });
    warnings.push(stderr.includes('may have lost its data'));
  }
  const names = (await readdir(folder)).filter((name) => name.endsWith('backup')).sort();
  const headers = await Promise.all(names.map((name) => openFile(join(folder, name)).then(readBackupHeader)));
  expect(headers.map(({ revision }) => revision)).toEqual([900, 1, 2]);
  expect(warnings).toEqual([false, true, false]);
});

/** Simulates three servers behind a balancer. Successive requests reach them in turn, and the second holds the backup. */
async function behindBalancer(begun: object): Promise<string> {
  let turn = 0;
  return await serve(({ method, url = '' }, response) => {
    const send = (status: number, body: object): void =>
      void response.writeHead(status).end(JSON.stringify(body));
    const isHolder = turn++ % 3 === 1;
    if (method === 'POST') return send(200, { id: 'i', revision: 7, keys: 1, release: '', ...begun });
    if (!isHolder) return send(421, { code: 'misdirected', error: 'the backup is on n2' });
    send(200, { data: 'AAAA', isLast: url.endsWith('/4') });
  });
}

async function newFile(): Promise<string> {
  const folder = await mkdtemp(join(tmpdir(), 'seaworthy-backups-'));
  onTestFinished(() => rm(folder, { recursive: true }));
  return join(folder, 'backup');
}

it.each([
  [[], false],
  [['--serializable'], true],
])(
  'backup with the flags %j finds its server behind a balancer, and says whether it may be stale',
  async (flags, possiblyStale) => {
    const [endpoints, file] = [await behindBalancer({ cluster: 'c' }), await newFile()];
    const { code, stdout } = await runProgram({ args: ['backup', file, ...flags], endpoints });
    expect([code, stdout.includes('possibly stale')]).toEqual([0, possiblyStale]);
    const { header, chunks } = await openBackup(file, null);
    let bytes = 0;
    for await (const chunk of chunks) bytes += chunk.length;
    expect({ ...header, bytes }).toMatchObject({ cluster: 'c', bytes: 12, possiblyStale });
    // The file is intact, but these fake servers sent no valid state.
    const verified = await runProgram({ args: ['backup', 'verify', file], endpoints });
    expect([verified.code, verified.stdout]).toEqual([1, expect.stringContaining('cannot be restored')]);
  },
);

it('backup says that a server is too old if the server does not name its cluster', async () => {
  const { code, stderr } = await runProgram({
    args: ['backup', await newFile()],
    endpoints: await behindBalancer({}),
  });
  expect([code, stderr]).toEqual([1, expect.stringMatching(/old release .*upgrade it first/)]);
});

it('backup does not blame an old release if the server has abandoned the backup', async () => {
  const begun = { cluster: 'c', id: 'i', revision: 1, keys: 0, release: '' };
  const endpoints = await serve(({ url = '' }, response) => {
    const ended = url.startsWith('/v1/backups/');
    response
      .writeHead(ended ? 404 : 200)
      .end(JSON.stringify(ended ? { code: 'not_found', error: '', holder: 'n1' } : begun));
  });
  const { code, stderr } = await runProgram({ args: ['backup', await newFile()], endpoints });
  expect([code, stderr]).toEqual([1, expect.stringMatching(/take the backup again \(unavailable\)/)]);
});

interface State {
  readonly identity?: string;
  readonly revision: number;
  readonly index?: number;
}

/** A server whose backups have two pieces. With `failsAt`, it refuses the piece with that number. */
async function changingServer(): Promise<{
  readonly requests: string[];
  readonly backUp: (state: State, args: readonly string[], failsAt?: number) => ReturnType<typeof runProgram>;
}> {
  const requests: string[] = [];
  let now: { state: State; failsAt?: number | undefined } = { state: { revision: 0 } };
  let begun = 0;
  const endpoints = await serve(({ method, url = '' }, response) => {
    requests.push(`${method} ${url}`);
    if (method === 'POST') begun++;
    const fails = url.endsWith(`/${now.failsAt}`);
    const answer = {
      cluster: 'c',
      id: `b${begun}`,
      keys: 0,
      release: '',
      data: 'AAAA',
      isLast: url.endsWith('/2'),
    };
    response
      .writeHead(fails ? 403 : 200)
      .end(JSON.stringify(fails ? { code: 'permission_denied', error: 'no' } : { ...answer, ...now.state }));
  });
  const backUp = (state: State, args: readonly string[], failsAt?: number): ReturnType<typeof runProgram> => {
    now = { state, failsAt };
    requests.length = 0;
    return runProgram({ args: ['backup', ...args], endpoints });
  };
  return { requests, backUp };
}

/** The identity and revision of each backup in a folder. */
async function contentsOf(folder: string): Promise<string[]> {
  const names = (await readdir(folder)).filter((name) => !/\.(keep|order)$/.test(name));
  const headers = await Promise.all(names.map((name) => openFile(join(folder, name)).then(readBackupHeader)));
  return headers.map(({ identity = '?', revision }) => `${identity}${revision}`).sort();
}

/** Reads a state such as `a7`: a letter for the identity, or `?` for none, and the revision. */
function stateOf(text: string): State {
  return { ...(text.startsWith('?') ? {} : { identity: text.charAt(0) }), revision: Number(text.slice(1)) };
}

it.each([
  ['a1 a2 b3 b4 b5', 'a2 b4 b5'],
  ['?1 ?2 a3 a4 a5', '?2 a4 a5'],
  ['a1 b1 a2 b2 a3 b3 a4 b4', 'a4 b3 b4'],
  ['a1 b2 c3 c4 c5', 'a1 b2 c4 c5'],
])('backup --keep 2 keeps the last backup of each cluster: of %s remain %s', async (taken, kept) => {
  const [{ backUp }, folder] = [await changingServer(), dirname(await newFile())];
  for (const state of taken.split(' '))
    expect((await backUp(stateOf(state), [folder, '--keep', '2'])).code).toBe(0);
  expect(await contentsOf(folder)).toEqual(kept.split(' '));
});

it('backup --keep does not delete a file that it cannot read as a backup', async () => {
  const [{ backUp }, folder] = [await changingServer(), dirname(await newFile())];
  const file = join(folder, '2001-01-01T00-00-00Z.seaworthy-backup');
  await writeFile(file, 'seaworthy-backup 2\n');
  expect((await backUp(stateOf('a1'), [folder, '--keep', '1'])).stderr).toContain(`${file} cannot be read`);
  expect(await readdir(folder)).toHaveLength(2);
});

it.each([
  ['a1 a1 a2', 'a2'],
  ['a1 b2 b3', 'a1 b3'],
  ['?1 a2 a3', '?1 a3'],
  ['?1 ?2', '?1 ?2'],
  ['a2 a1', 'a1 a2'],
])('backup FILE replaces only an earlier state of the same cluster: of %s remain %s', async (taken, kept) => {
  const [{ backUp }, file] = [await changingServer(), await newFile()];
  let warnings = '';
  for (const state of taken.split(' ')) {
    warnings += (await backUp(stateOf(state), [file])).stderr;
    expect(await readBackupHeader(await openFile(file))).toMatchObject(stateOf(state));
  }
  expect(await contentsOf(dirname(file))).toEqual(kept.split(' '));
  expect(warnings.includes(`kept as ${file}.`)).toBe(kept.includes(' '));
});

it('backup FILE keeps a complete, encrypted backup of another cluster that has the name of its partial file', async () => {
  const [{ backUp }, file] = [await changingServer(), await newFile()];
  const about = { cluster: 'c', createdAt: 0, keys: 0, release: '', ...stateOf('a1') };
  const writer = await BackupWriter.create(`${file}.part`, about, 'a secret of some length');
  await writer.add(Buffer.of(1));
  await writer.finish();
  await backUp(stateOf('b2'), [file]);
  expect(await contentsOf(dirname(file))).toEqual(['a1', 'b2']);
});

it.each(['', '.part'])('backup FILE refuses at once if FILE%s is something else', async (suffix) => {
  const [{ backUp, requests }, file] = [await changingServer(), await newFile()];
  await writeFile(file + suffix, 'my thesis');
  const { code, stderr } = await backUp(stateOf('a1'), [file]);
  expect([code, stderr, requests]).toEqual([2, expect.stringContaining('not a readable backup'), []]);
  expect(await readFile(file + suffix, 'utf8')).toBe('my thesis');
});

it('backup records the identity from the list of members if the server does not report it', async () => {
  const begun = { cluster: 'c', id: 'i', revision: 1, keys: 0, release: '', isLast: true };
  const endpoints = await serve(({ url }, response) =>
    response.end(JSON.stringify(url === '/v1/members' ? { identity: 'a' } : begun)),
  );
  const file = await newFile();
  await runProgram({ args: ['backup', file], endpoints });
  expect(await contentsOf(dirname(file))).toEqual(['a1']);
});

it.each([
  ['nothing has changed', { index: 5 }, { index: 5 }, 'b1', 'b2'],
  ['the log has grown without a new revision', { index: 5 }, { index: 6 }, 'b2', 'b1'],
  ['another cluster answers', { index: 5 }, { index: 5, identity: 'b' }, 'b2', 'b1'],
  ['the server does not report its index', {}, {}, 'b2', 'b1'],
])(
  'an interrupted backup is resumed only if it is still current: %s',
  async (_, first, second, used, unused) => {
    const [{ backUp, requests }, file] = [await changingServer(), await newFile()];
    expect((await backUp({ ...stateOf('a1'), ...first }, [file], 1)).code).toBe(1);
    expect((await backUp({ ...stateOf('a1'), ...second }, [file])).code).toBe(0);
    expect((await readBackupHeader(await openFile(file))).source?.id).toBe(used);
    expect(requests).toContain(`DELETE /v1/backups/${unused}`);
    expect(await readdir(dirname(file))).toHaveLength(1);
  },
);

it.each(['--keep=2', '--every=1h', '--serializable'])('backup verify refuses %s', async (flag) => {
  const { code, stderr } = await runProgram({ args: ['backup', 'verify', await newFile(), flag] });
  expect([code, stderr]).toEqual([2, expect.stringContaining('backup verify has no option')]);
});
