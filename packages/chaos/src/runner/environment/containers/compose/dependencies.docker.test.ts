import { randomBytes } from 'node:crypto';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { connect } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { text } from 'node:stream/consumers';

import { until } from '@seaworthy/test-support';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';

import { monitored, type Monitored } from '../../../run/monitoring/crash-monitor.test.support.ts';
import type { Environment, NodeAddress } from '../../environment.ts';
import { runIn } from '../../shell.ts';
import { docker, dockerQuietly } from '../docker/docker-cli.ts';
import { createComposeEnvironment } from './compose-environment.ts';
import { helperImage } from './helper-image.ts';
import { escapeDollars } from './model/compose-model.ts';

const DIAL =
  'IO::Socket::INET->new(PeerAddr => shift, PeerPort => 7000, Timeout => 1) or die "no answer\\n";';
const SERVE = `$s = IO::Socket::INET->new(LocalPort => 7000, Listen => 5, ReuseAddr => 1);
  while ($c = $s->accept) { print $c 'hello'; close $c }`;
/** The database listens only while the file `/closed` is missing, so that a test decides when it is up. */
const DATABASE = `$SIG{PIPE} = 'IGNORE'; select undef, undef, undef, 0.05 while -e '/closed'; ${SERVE}`;
const DEADLINE = { timeoutMs: 30_000 };

const perl = (script: string, ...args: string[]): string[] => [
  'perl',
  '-MIO::Socket::INET',
  '-e',
  script,
  ...args,
];

describe.runIf(process.env['SEAWORTHY_TEST_DOCKER'] === '1')(
  'an application (SEAWORTHY_TEST_DOCKER=1)',
  () => {
    const runId = randomBytes(4).toString('hex');
    const image = `seaworthy-dependencies:${runId}`;
    let directory: string;
    let monitor: Monitored;
    let environment: Environment;

    const node = (id: string): NodeAddress =>
      environment.nodes.find((each) => each.id === id) ?? expect.unreachable();
    const run = async (service: string, argv: readonly string[]): Promise<string> =>
      await runIn(environment.serviceShell?.(service, {}) ?? expect.unreachable(), argv);
    const reaches = (service: string, host: string): Promise<boolean> =>
      run(service, perl(DIAL, host)).then(
        () => true,
        () => false,
      );
    const awaitListening = (id: string): Promise<unknown> =>
      until(`${id} to listen`, async () => (await environment.listens?.(id)) === true, DEADLINE);

    beforeAll(async () => {
      directory = mkdtempSync(join(tmpdir(), 'seaworthy-dependencies-'));
      writeFileSync(join(directory, 'Dockerfile'), `FROM ${await helperImage()}\nEXPOSE 7000\n`);
      await docker(['build', '--quiet', '--tag', image, directory]);
      const program = (...args: Parameters<typeof perl>): object => ({
        image,
        entrypoint: perl(...args).map(escapeDollars),
        expose: [7000],
      });
      const services = {
        db: {
          ...program(DATABASE),
          expose: [],
          networks: { default: {}, back: { aliases: ['store'] } },
          healthcheck: { test: ['CMD', ...perl(DIAL, 'localhost')], interval: '2100ms', retries: 100 },
        },
        migrate: {
          image,
          // The engine reads stdout and stderr separately, so it keeps the order of lines only if some time passes
          // between them.
          entrypoint: ['sh', '-c', 'echo one; sleep 0.1; echo two >&2; sleep 0.1; echo three'],
          depends_on: { db: { condition: 'service_healthy' } },
        },
        api: {
          ...program(`${DIAL} ${SERVE}`, 'store'),
          networks: ['back'],
          depends_on: { migrate: { condition: 'service_completed_successfully' } },
        },
        eager: { ...program(`${DIAL} ${SERVE}`, 'db'), restart: 'always' },
        worker: { image, entrypoint: 'tail -f /dev/null' },
      };
      const compose = join(directory, 'compose.yml');
      writeFileSync(compose, JSON.stringify({ services, networks: { back: { internal: true } } }));
      const nodes = ['api', 'eager', 'db', 'worker'];
      monitor = monitored(await createComposeEnvironment({ compose, nodes, runId, directory }));
      environment = monitor.environment;
      await environment.start();
    }, 120_000);

    afterAll(async () => {
      await environment.stop();
      await dockerQuietly(['image', 'rm', image]);
      rmSync(directory, { recursive: true });
    }, 60_000);

    it('names the dependencies of its nodes, and reads the log of any service in order', async () => {
      expect(environment.nodes.map(({ dependsOn }) => dependsOn)).toEqual([['db'], [], [], []]);
      expect(await environment.readLog?.('migrate')).toBe('one\ntwo\nthree\n');
    });

    it('warns that the worker does not listen on the port that its image exposes', () => {
      expect([node('worker').ports, Object.keys(node('db').ports ?? {})]).toEqual([{}, ['client']]);
      expect(environment.caveats?.map(({ text: said }) => said).join()).toContain(
        'worker does not listen on port 7000',
      );
    });

    it('restarts a node after its dependency, and excuses exits caused by an undeclared dependency', async () => {
      const ids = environment.nodes.map(({ id }) => id);
      await run('db', ['touch', '/closed']);
      await Promise.all(ids.map((id) => environment.kill(id)));
      const [since, crashes] = [monitor.recorder.events.length, monitor.said()];
      const restarts = Promise.all(ids.map((id) => environment.restart(id)));
      const notes = (): string => JSON.stringify(monitor.recorder.events.slice(since));
      await until('an excused exit', () => /eager exited.*had started while .*db/.test(notes()), DEADLINE);
      expect(await environment.processes?.('api')).toMatchObject({ running: 0 });

      await until('db to run', async () => (await environment.processes?.('db'))?.running !== 0, DEADLINE);
      await run('db', ['rm', '/closed']);
      await restarts;
      await Promise.all(ids.map(awaitListening));
      expect(monitor.said()).toEqual(crashes);
    });

    it('keeps the names, ports and cuts of a node that moves to a new address', async () => {
      const before = node('db');
      const devices = (): Promise<string> => run('db', ['ls', '/sys/class/net']);
      const [names, left] = [await devices(), new Set<string>()];
      await environment.cut([{ from: 'eager', to: 'db' }]);
      await environment.kill('db');
      for (const _ of [1, 2]) left.add((await environment.changeAddress?.('db'))?.from ?? '');
      await environment.restart('db');
      await awaitListening('db');

      const { peerHost = '', ports } = node('db');
      expect([left.size, left.has(peerHost), ports]).toEqual([2, false, before.ports]);
      expect(environment.routes?.find(({ names: known }) => known.includes('db'))?.address).toBe(peerHost);
      expect(await text(connect(ports?.['client'] ?? 0, '127.0.0.1'))).toBe('hello');
      expect(await devices()).toBe(names);
      expect(await Promise.all([reaches('api', 'store'), reaches('eager', 'db')])).toEqual([true, false]);
      expect((await environment.witness?.())?.get('api>db')?.arrived).toBeGreaterThan(0);

      await environment.cut([]);
      const [kept = ''] = (await run('eager', ['getent', 'hosts', 'db'])).split(' ');
      expect(await reaches('eager', kept)).toBe(true);
      await environment.kill('db');
      await environment.changeAddress?.('db');
      await environment.restart('db');
      await awaitListening('db');
      expect(await Promise.all([reaches('eager', 'db'), reaches('eager', kept)])).toEqual([true, false]);
    });
  },
);
