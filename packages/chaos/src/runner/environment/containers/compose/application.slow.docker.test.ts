import { randomBytes } from 'node:crypto';
import { mkdirSync, mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';

import { until } from '@seaworthy/test-support';
import { expect, it, onTestFinished, vi } from 'vitest';

import { startSystem } from '../../../scripted/start-system.ts';
import { defineSystem } from '../../define-system.ts';
import { runIn } from '../../shell.ts';
import { docker, lines } from '../docker/docker-cli.ts';
import { createComposeEnvironment } from './compose-environment.ts';
import { leftoversOf } from './etcd-image.test.support.ts';
import { helperImage } from './helper-image.ts';

const SERVER =
  'use IO::Socket::INET; $s = IO::Socket::INET->new(LocalPort => 7000, Listen => 5); 1 while $s->accept';

it.runIf(process.env['SEAWORTHY_TEST_DOCKER'] === '1')(
  'replicas run from a writable copy of their source, beside a worker (SEAWORTHY_TEST_DOCKER=1)',
  async () => {
    const directory = mkdtempSync(join(tmpdir(), 'seaworthy-$application-'));
    const [image, runId] = [await helperImage(), randomBytes(4).toString('hex')];
    const ports = ['8001-8002:7000'];
    const services = {
      app: {
        image,
        user: 'nobody',
        entrypoint: 'perl /srv/main.pl',
        volumes: ['./web:/srv'],
        deploy: { replicas: 2 },
        ports,
        expose: [7001],
      },
      worker: { image, entrypoint: 'tail -f /dev/null', links: ['app:web'], volumes: ['./tasks:/tasks'] },
    };
    const files = {
      'compose.yml': JSON.stringify({ services }),
      '.env': 'COMPOSE_PROJECT_NAME=shop',
      'web/main.pl': SERVER,
      'web/dump.rdb': 'old',
      'web/notes': 'old',
      'tasks/queue.conf': 'settings',
      'web/vendor/library': 'code',
    };
    for (const name of ['web/vendor', 'tasks']) mkdirSync(join(directory, name), { recursive: true });
    for (const [name, text] of Object.entries(files)) writeFileSync(join(directory, name), text);
    const environment = await createComposeEnvironment({
      compose: join(directory, 'compose.yml'),
      nodes: ['app', 'worker'],
      system: {
        ...defineSystem({ name: 'shop', ports: { other: 1 } }),
        portsOf: (service) => (service === 'app' ? { http: { port: 7000, protocol: 'tcp' } } : {}),
      },
      runId,
      directory,
    });
    const warnings = vi.spyOn(process, 'emitWarning').mockReturnValue();
    onTestFinished(async () => {
      await environment.stop();
      warnings.mockRestore();
      rmSync(directory, { recursive: true });
    });
    const run = async (service: string, script: string): Promise<string> =>
      await runIn(environment.serviceShell?.(service, { WORD: 'new' }) ?? expect.unreachable(), [
        'sh',
        '-ec',
        script,
      ]);
    expect(environment.nodes).toMatchObject([
      { id: 'app-1', service: 'app' },
      { id: 'app-2' },
      { id: 'worker' },
    ]);

    await environment.start();
    const [first, second] = environment.nodes;
    const names = expect.arrayContaining(['app', 'web', 'shop-app-2']) as unknown;
    const published = second?.ports?.['http'];
    expect(environment.routes?.filter(({ node }) => node === 'app-2')).toMatchObject([
      { address: second?.peerHost, port: 7000, names, published },
      { address: second?.peerHost, port: 7001 },
      { address: '127.0.0.1', port: 8002, published },
    ]);
    const resolved = await run('worker', 'getent hosts app');
    for (const replica of [first, second]) expect(resolved).toContain(replica?.peerHost);
    await expect(run('wroker', 'true')).rejects.toMatchObject({ code: 'bad_arguments' });

    expect(await run('worker', 'touch /tasks/done; cat /tasks/queue.conf')).toBe('settings');
    await run('app', 'echo $WORD | tee /srv/added >> /srv/notes');
    expect(await run('app-2', 'cd /srv; echo * */*; cat notes')).toBe(
      'added main.pl notes vendor vendor/library\noldnew\n',
    );
    await environment.stop();
    expect(warnings.mock.calls.flat()).toContainEqual(
      expect.stringContaining('its copy of notes from ./web'),
    );
    expect(readdirSync(join(directory, 'web'))).not.toContain('added');
    expect(readFileSync(join(directory, 'web/notes'), 'utf8')).toBe('old');
    expect(await leftoversOf(runId)).toBe('');
  },
);

it.runIf(process.env['SEAWORTHY_TEST_DOCKER'] === '1')(
  'startSystem does not treat a finished job as a node, but restarts a worker that exits later (SEAWORTHY_TEST_DOCKER=1)',
  async () => {
    const directory = mkdtempSync(join(tmpdir(), 'seaworthy-application-'));
    const [image, flag] = [await helperImage(), `/end-${randomBytes(4).toString('hex')}`];
    const services = {
      api: { image, entrypoint: ['perl', '-e', SERVER.replaceAll('$', '$$$$')], expose: [7000] },
      app: { image, entrypoint: 'echo built' },
      worker: { image, entrypoint: ['perl', '-e', `sleep 1 until unlink '${flag}'`] },
    };
    writeFileSync(join(directory, 'compose.yml'), JSON.stringify({ services }));
    const warnings = vi.spyOn(process, 'emitWarning').mockReturnValue();
    onTestFinished(() => {
      warnings.mockRestore();
      rmSync(directory, { recursive: true });
    });
    const system = await startSystem({ compose: join(directory, 'compose.yml'), directory });
    const warned = (): string => warnings.mock.calls.map(([text]) => text).join('\n');
    try {
      expect.soft(system.nodes.map(({ id }) => id)).toEqual(['api', 'worker']);
      expect(warned()).toContain('app has exited with code 0, so the runner treats it as a set-up service');

      const containers = lines(await docker(['ps', '--no-trunc', '--format', '{{.ID}} {{.Command}}']));
      const worker = containers.find((line) => line.includes(flag))?.split(' ')[0] ?? expect.unreachable();
      await docker(['exec', worker, 'touch', flag]);
      expect((await docker(['wait', worker])).trim()).toBe('0');
      // The runner learns of the exit a moment after the engine.
      await until('the restart', async () => {
        await system.heal();
        return warned().includes('worker has exited unexpectedly, and is being restarted');
      });

      await system.inject('kill-all');
      await system.heal();
    } finally {
      await system.stop();
    }
    expect(readFileSync(join(directory, 'logs/app.log'), 'utf8').match(/built/g)).toHaveLength(1);
  },
);
