import { lookup } from 'node:dns/promises';
import { writeFile } from 'node:fs/promises';
import { connect } from 'node:net';
import { join } from 'node:path';

import { afterAll, afterEach, beforeAll, describe, expect, it } from 'vitest';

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

    beforeAll(async () => {
      folder = await temporaryFolder('seaworthy-echo-');
      const image = (await baseImage()) ?? 'node:24-bookworm-slim';
      const nodes = JSON.stringify({
        n1: { host: 'n1', ports: ECHO_PORTS },
        n2: { host: 'n2', ports: ECHO_PORTS },
      });
      const service = (id: string): object => ({
        image,
        entrypoint: ['node', '/echo.mjs', id, nodes],
        volumes: [`${ECHO_SERVICE}:/echo.mjs:ro`],
      });
      const compose = join(folder.path, 'compose.yml');
      await writeFile(compose, JSON.stringify({ services: { n1: service('n1'), n2: service('n2') } }));
      system = await startSystem({ compose, system: { name: 'echo', ports: ECHO_PORTS } });
    });
    afterEach(() => system.heal());
    afterAll(() => system.stop().finally(() => folder.remove()));

    testFaultsBetweenNodes(() => system, { shapes: true });

    it('makes a killed service refuse the test until it is healed', async () => {
      await system.inject('kill', 'n1');
      expect(await echo(open(system, 'n1'))).toBe('ECONNREFUSED');
      await system.heal();
      expect(await echo(open(system, 'n1'))).toEqual(ANSWERED);
    });

    it('hides the name of one service from the other', async () => {
      await system.inject('dns-failure', 'n2');
      // A search domain of this computer makes the resolver ask further servers, which it cannot reach.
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
