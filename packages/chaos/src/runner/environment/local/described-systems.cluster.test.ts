import { once } from 'node:events';
import { existsSync } from 'node:fs';
import { mkdtemp, readFile, rm } from 'node:fs/promises';
import { createServer } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';

import { until } from '@seaworthy/test-support';
import { describe, expect, it, onTestFinished } from 'vitest';

import { chooseEnvironment, type EnvironmentChoice } from '../choose-environment.ts';
import { defineSystem } from '../define-system.ts';
import type { Environment } from '../environment.ts';
import type { SystemUnderTest } from '../system.ts';
import { askByTcp, askByUdp, gossip } from '../testing/gossip.test.support.ts';
import { hasNamespaces } from '../testing/has-namespaces.test.support.ts';
import { stateOf } from '../testing/process-state.test.support.ts';

const HAS_NAMESPACES = hasNamespaces();
const UID = process.getuid?.();
const CUT = { from: 'n1', to: 'n2' };

/** Only the runner's user can enter the run's folder. */
async function create(choice: EnvironmentChoice, system: SystemUnderTest, keepData = false) {
  const directory = await mkdtemp(join(tmpdir(), 'seaworthy-described-'));
  onTestFinished(() => rm(directory, { recursive: true }));
  const options = { system, nodes: ['n1', 'n2'], runId: 'test', directory, keepData };
  const environment = await chooseEnvironment(choice, options);
  onTestFinished(() => environment.stop());
  const port = (node: number, name: string) => environment.nodes[node - 1]?.ports?.[name];
  return { environment, directory, port };
}

async function start(environment: Environment): Promise<void> {
  await environment.start();
  for (const { id } of environment.nodes) await until(`${id} to listen`, () => environment.listens?.(id));
}

async function awaitLoss(environment: Environment): Promise<void> {
  await until('a loss', async () => ((await environment.witness?.())?.get('n1>n2')?.lost ?? 0) > 0);
}

describe.each(HAS_NAMESPACES ? ['namespaces', 'proxies'] : ['proxies'])('with %s', (name) => {
  const choice = name as EnvironmentChoice;

  it('clients can reach every port of a live node during a cut', async () => {
    const ports = { a: 80, b: 7002, c: 7003, d: 7004, e: 7005 };
    const { environment, port } = await create(choice, gossip({ ports }));
    await start(environment);
    await until('a beat', async () => (await askByTcp(port(2, 'a'))).heard['n1']);
    await environment.cut([CUT]);
    await awaitLoss(environment);
    for (const each of Object.keys(ports))
      expect(await askByTcp(port(2, each))).toMatchObject({ id: 'n2', port: each });

    await environment.kill('n2');
    expect(await environment.listens?.('n2')).toBe(false);
    await expect(askByTcp(port(2, 'c'))).rejects.toMatchObject({ code: 'ECONNREFUSED' });
    await environment.restart('n2');
    const after = await until('n2', () => askByTcp(port(2, 'a')), { retryOnError: true });
    expect(after.heard).toEqual({});
    expect(await environment.probe(CUT)).toBe(false);

    await askByTcp(port(1, 'a'), 'exit').catch(() => undefined);
    await until('n1 to refuse', () =>
      askByTcp(port(1, 'a')).then(
        () => false,
        ({ code }: NodeJS.ErrnoException) => code === 'ECONNREFUSED',
      ),
    );
  });

  it('a node is set up only once the previous node listens', async () => {
    const seen: unknown[] = [];
    const setUp = async ({ id }: { id: string }) => seen.push([id, await environment.listens?.('n1')]);
    const { environment, port } = await create(choice, gossip({ ports: { only: 7000 }, setUp }));
    await start(environment);
    await environment.replace?.('n2');
    expect(seen).toEqual([
      ['n1', false],
      ['n2', true],
    ]);
    await environment.pool?.empty('n2');
    await start(environment);
    expect(seen).toHaveLength(3);
    expect(await askByTcp(port(2, 'only'))).toMatchObject({ setUp: `${UID};`, uid: UID });
  });

  it.runIf(UID === 0)(
    'a node runs as its user, even if that user cannot access the folder of the run',
    async () => {
      const system = gossip({ ports: { only: 7000 }, user: 'nobody', runtime: 'node' });
      const { environment, directory, port } = await create(choice, system, true);
      await start(environment);
      expect(await askByTcp(port(1, 'only'))).toMatchObject({ setUp: '65534;', uid: 65_534 });
      const dataDir = (await environment.actions?.('n1').run(['pwd']))?.trim() ?? '';
      await environment.stop();
      expect(existsSync(dataDir)).toBe(false);
      expect(await readFile(join(directory, 'data/n1/set-up'), 'utf8')).toBe('65534;');
    },
  );

  it('a process that an action leaves running ends with the run', async () => {
    const { environment } = await create(choice, gossip({ ports: { only: 7000 } }));
    await environment.start();
    const pid = await environment.actions?.('n1').run(['sh', '-c', 'sleep 600 >/dev/null 2>&1 & echo $!']);
    expect(stateOf(Number(pid))).not.toBe('gone');
    await environment.stop();
    expect(stateOf(Number(pid))).toBe('gone');
  });

  it.each([
    [{ command: () => ['no-such-server'] }, /n1 did not start: the program no-such-server was not found/],
    [
      { setUp: ({ run }) => run(['sh', '-c', 'echo no room >&2; exit 1']) },
      /setUp failed for n1: sh: no room/,
    ],
  ] satisfies [Partial<Parameters<typeof gossip>[0]>, RegExp][])(
    'the error of a failed start names its cause',
    async (bad, cause) => {
      const { environment } = await create(choice, gossip({ ports: { only: 7000 }, ...bad }));
      const started = environment.start();
      await expect(started).rejects.toMatchObject({ code: 'environment_failed' });
      await expect(started).rejects.toThrow(cause);
    },
  );
});

describe('UDP', () => {
  const system = gossip({ ports: { client: '53/udp', gossip: '7946/udp' } });

  it.runIf(HAS_NAMESPACES)('can be cut in one direction in network namespaces', async () => {
    const { environment, port } = await create('local', system);
    expect(environment.description).toContain('in network namespaces');
    await start(environment);
    const beats = async (node: number, from: string) =>
      (await askByUdp(port(node, 'client'))).heard[from] ?? 0;
    await until('a beat', () => beats(2, 'n1'));
    await environment.cut([CUT]);
    await awaitLoss(environment);
    const [lost, passing] = [await beats(2, 'n1'), await beats(1, 'n2')];
    await until('more beats the other way', async () => (await beats(1, 'n2')) > passing + 3);
    expect(await beats(2, 'n1')).toBe(lost);
  });

  it('works behind proxies, but the environment reports that it cannot be cut', async () => {
    const { environment, port } = await create('proxies', system);
    await start(environment);
    await until('a beat', async () => (await askByUdp(port(2, 'client'))).heard['n1']);
    expect(environment.capability('partition')).toEqual({
      available: false,
      reason: 'gossip uses UDP, which only network namespaces can cut',
    });
  });
});

it.runIf(HAS_NAMESPACES)(
  'a node that listens only on loopback fails the start, with advice on where to listen',
  async () => {
    const listen = "require('net').createServer().listen(7000, '127.0.0.1')";
    const system = defineSystem({
      name: 'shy',
      ports: { only: 7000 },
      command: () => [process.execPath, '-e', listen],
    });
    const { environment } = await create('namespaces', system);
    await expect(start(environment)).rejects.toThrow(/must listen at its host, 10\.77\.0\.1/);
  },
);

it.runIf(HAS_NAMESPACES)('a run fails if another program took the port of a node', async () => {
  const { environment, port } = await create('namespaces', gossip({ ports: { only: 7000 } }));
  const other = createServer().listen(port(1, 'only'), '127.0.0.1');
  onTestFinished(() => void other.close());
  await once(other, 'listening');
  await environment.start();
  let failures = 0;
  await until('several attempts', async () => {
    await environment.listens?.('n1').catch(() => (failures += 1));
    return failures >= 5;
  });
  await expect(environment.stop()).rejects.toThrow(/another program took a port of n1/);
});
