import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';

import { describe, expect, it, onTestFinished } from 'vitest';

import { baseImage } from '../../environment/containers/docker/image.ts';
import { temporaryFolder } from '../../environment/process/cleanup/temporary-folder.ts';
import { pythonClient, runShop, shop, SHOP } from '../../environment/testing/shop.test.support.ts';

const NODE_CLIENT = `readline.createInterface({ input: process.stdin }).on('line', async (line) => {
  const { f, key, value } = JSON.parse(line), { CHAOS_HOST, CHAOS_PORT } = process.env;
  const result = await (await fetch(['http:/', CHAOS_HOST + ':' + CHAOS_PORT, f, key, value].join('/'))).json();
  console.log(JSON.stringify({ type: 'ok', value: result ?? value }));
})`;

describe.runIf(process.env['SEAWORTHY_TEST_DOCKER'] === '1')(
  'a name that a compose service advertises',
  () => {
    it.each([
      ['on this computer', { client: pythonClient() }],
      ['in a service', { client: ['node', '-e', NODE_CLIENT], clientService: 'sql' }],
    ])('is reached by a program %s', async (_, fields) => {
      const folder = await temporaryFolder('seaworthy-shop-');
      onTestFinished(() => folder.remove());
      const image = (await baseImage()) ?? 'node:26-bookworm-slim';
      const service = (role: string, port: string): object => ({
        image,
        entrypoint: ['node', '/shop.mjs', role, '0.0.0.0', port],
        working_dir: '/tmp',
        volumes: [`${SHOP}:/shop.mjs:ro`],
      });
      const services = {
        sql: service('db', '5432'),
        web: { ...service('app', '8080'), deploy: { replicas: 2 } },
      };
      const compose = join(folder.path, 'compose.yml');
      await writeFile(compose, JSON.stringify({ services }));
      const { results, experiment } = await runShop({
        ...fields,
        compose,
        system: shop('redirect', 'sql:5432'),
        nodes: { db: ['sql'], app: ['web'] },
        timeLimit: 5,
      });
      expect([results.verdict, ...experiment.nodes]).toEqual(['valid', 'sql', 'web-1', 'web-2']);
    });
  },
);
