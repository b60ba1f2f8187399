// A bug that `chaos:test` misses counts as a miss only if it does harm in a real process. Each script here demonstrates
// the harm of one bug, with default settings.
import type { ChildProcess } from 'node:child_process';
import { mkdtemp, readdir, readFile, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';

import { freePorts, until } from '@seaworthy/test-support';
import { spawnServer, stop, untilReady } from '@seaworthy/test-support/servers';
import { expect, it, onTestFinished } from 'vitest';

import { PLANTED_BUGS } from '../bugs/catalog.ts';
import type { Bug } from '../planting/bug.ts';
import { bundle } from '../planting/bundle.ts';

const PACKAGES = fileURLToPath(new URL('../../../../packages', import.meta.url));
/** Thirty election timeouts. */
const STALL_MS = 15_000;

type Answer = Readonly<Record<string, unknown>>;

class Server {
  readonly dataDir: string;
  readonly peer: string;
  readonly #endpoint: string;
  readonly #spawn: (more: readonly string[]) => ChildProcess;
  readonly #processes: ChildProcess[] = [];

  constructor(folder: string, id: string, ports: readonly number[], flags: readonly string[]) {
    const [client, peer] = ports.map((port) => `127.0.0.1:${port}`) as [string, string];
    this.dataDir = join(folder, id);
    this.peer = peer;
    this.#endpoint = client;
    this.#spawn = (more) =>
      spawnServer(
        folder,
        { id, client, peer },
        { program: join(folder, 'server.mjs'), flags: [...flags, ...more] },
      );
    onTestFinished(() => this.kill());
  }

  /** Returns false if the server refuses to start. */
  start(...flags: readonly string[]): Promise<boolean> {
    this.#processes.push(this.#spawn(flags));
    return untilReady(this.#endpoint, this.#processes);
  }

  kill(): Promise<void> {
    return stop(this.#processes.splice(0));
  }

  async ask(method: string, path: string, body?: object, headers = {}): Promise<Answer> {
    const response = await fetch(`http://${this.#endpoint}/v1/${path}`, {
      method,
      headers: { 'content-type': 'application/json', ...headers },
      ...(body && { body: JSON.stringify(body) }),
    });
    return JSON.parse((await response.text()) || '{}') as Answer;
  }
}

/** A voter and a learner, which are not started yet. */
type Servers = readonly [Server, Server];

async function serversWith(bug: Bug | null): Promise<Servers> {
  const folder = await mkdtemp(join(tmpdir(), 'seaworthy-harm-'));
  onTestFinished(() => rm(folder, { recursive: true, force: true }));
  await bundle({
    packages: PACKAGES,
    entry: 'kv-server/src/cli.ts',
    outfile: join(folder, 'server.mjs'),
    bug,
  });
  const [first, second] = [await freePorts(2), await freePorts(2)];
  const peers = `127.0.0.1:${first[1]}`;
  return [
    new Server(folder, 'n1', first, ['--cluster', `n1=${peers}`]),
    new Server(folder, 'n2', second, ['--join', peers, '--join-as', 'learner']),
  ];
}

/** Each script returns whether it observed the harm. */
const SCRIPTS: Readonly<Record<string, (servers: Servers) => Promise<boolean>>> = {
  async 'checksums-ignored'([server]) {
    await server.start();
    for (const key of ['a', 'b']) await server.ask('PUT', `kv/${key}`, { value: `value of ${key}` });
    await server.kill();
    for (const entry of await readdir(server.dataDir, { recursive: true, withFileTypes: true })) {
      const path = join(entry.parentPath, entry.name);
      const bytes = entry.isFile() ? await readFile(path) : Buffer.alloc(0);
      const at = bytes.indexOf('value of a');
      if (at >= 0) await writeFile(path, bytes.fill('w', at, at + 1));
    }
    return (await server.start()) && (await server.ask('GET', 'kv/a'))['value'] === 'walue of a';
  },

  async 'expired-session-revived'([server]) {
    await server.start();
    const session = String((await server.ask('POST', 'sessions'))['session']);
    const headers = { 'Seaworthy-Session': session, 'Seaworthy-Sequence': '1' };
    await server.ask('POST', 'kv/a/append', { value: 'x' }, headers);
    await server.ask('DELETE', `sessions/${session}`);
    await server.ask('POST', 'kv/a/append', { value: 'x' }, headers);
    return (await server.ask('GET', 'kv/a'))['value'] === 'xx';
  },

  async 'learners-decide'([voter, learner]) {
    await voter.start();
    // A node admits members only if its flags name a peer.
    await voter.kill();
    await voter.start('--join', learner.peer);
    await learner.start();
    await learner.kill();
    const isTaken = async (): Promise<boolean> =>
      'revision' in (await voter.ask('PUT', 'kv/a', { value: 'x' }));
    return !(await until('a write', isTaken, { timeoutMs: STALL_MS }).catch(() => false));
  },
};

it.each(Object.entries(SCRIPTS))('the planted bug %s does harm in a real process', async (id, script) => {
  const bug = PLANTED_BUGS.find((one) => one.id === id) as Bug;
  expect(await script(await serversWith(null))).toBe(false);
  expect(await script(await serversWith(bug))).toBe(true);
});
