import { lookup } from 'node:dns/promises';
import { once } from 'node:events';
import { writeFile } from 'node:fs/promises';
import { connect, createServer, type AddressInfo } from 'node:net';
import { join } from 'node:path';

import { afterAll, afterEach, beforeAll, describe, expect, it, vi } from 'vitest';

import { baseImage } from '../environment/containers/docker/image.ts';
import { temporaryFolder, type TemporaryFolder } from '../environment/process/cleanup/temporary-folder.ts';
import {
  ANSWERED,
  ask,
  echo,
  ECHO_PORTS,
  ECHO_SERVICE,
  open,
  testFaultsBetweenNodes,
} from './echo-system.test.support.ts';
import type { RunningSystem } from './running-system.ts';
import { startSystem } from './start-system.ts';

describe.runIf(process.env['SEAWORTHY_TEST_DOCKER'] === '1')(
  'between the services of a compose file, a fault',
  () => {
    let folder: TemporaryFolder;
    let system: RunningSystem;
    let takenPort: number;
    let warnings: unknown[];

    beforeAll(async () => {
      folder = await temporaryFolder('seaworthy-echo-');
      const image = (await baseImage()) ?? 'node:26-bookworm-slim';
      const nodes = JSON.stringify({
        n1: { host: 'n1', ports: ECHO_PORTS },
        n2: { host: 'n2', ports: ECHO_PORTS },
      });
      const service = (id: string): object => ({
        image,
        entrypoint: ['node', '/echo.mjs', id, nodes],
        volumes: [`${ECHO_SERVICE}:/echo.mjs:ro`],
      });
      const own = createServer().listen(0, '127.0.0.1');
      await once(own, 'listening');
      takenPort = (own.address() as AddressInfo).port;
      const n2 = { ...service('n2'), ports: [`${takenPort}:7000`, '1:7001'] };
      const compose = join(folder.path, 'compose.yml');
      await writeFile(compose, JSON.stringify({ services: { n1: service('n1'), n2 } }));
      const warn = vi.spyOn(process, 'emitWarning').mockReturnValue();
      system = await startSystem({ compose, system: { name: 'echo', ports: ECHO_PORTS } });
      warnings = warn.mock.calls.map(([text]) => text);
      warn.mockRestore();
      own.close();
    });
    afterEach(() => system.heal());
    afterAll(() => system.stop().finally(() => folder.remove()));

    testFaultsBetweenNodes(() => system, { shapes: true });

    it('makes a killed service refuse connections from the test until the fault is healed', async () => {
      await system.inject('kill', 'n1');
      expect(await echo(open(system, 'n1'))).toBe('ECONNREFUSED');
      await system.heal();
      expect(await echo(open(system, 'n1'))).toEqual(ANSWERED);
    });

    it('does not reach an unrelated local server on a published port, and startSystem warns about that server', () => {
      expect(warnings.join().match(/localhost:\d+/g)).toEqual([`localhost:${takenPort}`]);
    });

    it('counts as healed only when a service that has just crashed is running again', async () => {
      await ask(system, 'n1', '/exit');
      await system.heal();
      expect(await echo(open(system, 'n1'))).toEqual(ANSWERED);
    });

    it('can be traced in a log whose long lines are returned whole', async () => {
      await ask(system, 'n1', '/print');
      await vi.waitUntil(async () => (await system.logs('n1')).includes('xxx\n'), 20_000);
      expect((await system.logs('n1')).match(/^x+$/m)?.[0].length).toBe(40_000);
    });

    it('hides the name of one service from the other', async () => {
      await system.inject('dns-failure', 'n2');
      // EAI_AGAIN is possible because a search domain of this computer makes the resolver ask further servers, which it
      // cannot reach.
      expect(await ask(system, 'n1', '/echo/n2/echo')).toMatch(/^(ENOTFOUND|EAI_AGAIN)$/);
      expect([await ask(system, 'n2', '/echo/n1/echo'), await ask(system, 'n1', '/echo/n1/echo')]).toEqual([
        ANSWERED,
        ANSWERED,
      ]);
      await system.heal();
      expect(await ask(system, 'n1', '/echo/n2/echo')).toEqual(ANSWERED);
    });

    it('hides the name of a service from the test', async () => {
      const byName = async (): Promise<unknown> => {
        const socket = connect(ECHO_PORTS.echo, 'n2');
        return await echo(socket).finally(() => socket.destroy());
      };
      await system.inject('dns-failure', { from: '@test', to: 'n2' });
      expect(await byName()).toBe('ENOTFOUND');
      await expect(lookup('n2')).rejects.toMatchObject({ code: 'ENOTFOUND', hostname: 'n2' });
      await system.heal();
      expect(await byName()).toEqual(ANSWERED);
    });
  },
);
