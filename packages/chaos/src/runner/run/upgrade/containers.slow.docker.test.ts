import { randomBytes } from 'node:crypto';
import { copyFileSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';

import { afterAll, beforeAll, describe, expect, it } from 'vitest';

import { docker, dockerQuietly } from '../../environment/containers/docker/docker-cli.ts';
import { baseImage } from '../../environment/containers/docker/image.ts';
import { defineSystem } from '../../environment/define-system.ts';
import type { SystemUnderTest } from '../../environment/system.ts';
import { defineTest } from '../../test-file/define-test.ts';
import type { TestDefinition } from '../../test-file/test-definition.ts';
import type { RunOutcome } from '../run-experiment.ts';
import { client, releasesIn, SERVER } from './set-test.test.support.ts';

const RELEASES = ['old', 'new', 'refusing', 'aborting'];

describe.runIf(process.env['SEAWORTHY_TEST_DOCKER'] === '1')('images (SEAWORTHY_TEST_DOCKER=1)', () => {
  const repository = `seaworthy-versions-${randomBytes(4).toString('hex')}`;
  const version = (name: string) => ({ name, image: `${repository}:${name}` });
  let store: string;

  const run = (changes: Partial<TestDefinition>): Promise<RunOutcome> =>
    defineTest({ client, workload: 'set', tolerates: 0, rate: 40, seed: 1, timeLimit: 15, ...changes }).run({
      store,
    });

  beforeAll(async () => {
    store = mkdtempSync(join(tmpdir(), 'seaworthy-versions-'));
    copyFileSync(SERVER, join(store, 'server.mjs'));
    const base = (await baseImage()) ?? 'node:26-bookworm-slim';
    for (const name of RELEASES) {
      // The images declare no volume, so the data survives only if the runner or the compose file provides one.
      const steps = [
        `FROM ${base}`,
        'COPY server.mjs /',
        'RUN mkdir /data',
        `ENV DATA=/data RELEASE=${name}`,
      ];
      writeFileSync(join(store, 'Dockerfile'), steps.join('\n'));
      await docker(['build', '--quiet', '--tag', version(name).image, store], { timeoutMs: 600_000 });
    }
  });

  afterAll(async () => {
    await dockerQuietly(['image', 'rm', ...RELEASES.map((name) => version(name).image)]);
    rmSync(store, { recursive: true, force: true });
  });

  describe('in containers', () => {
    const systemOf = (next: string): SystemUnderTest => ({
      ...defineSystem({ name: 'set-server', runtime: 'node' }),
      versions: [version('old'), version(next)],
      container: {
        image: { name: version('old').image },
        clientPort: 8080,
        peerPort: 8081,
        dataDir: '/data',
        command: () => ({ argv: ['sh', '-c', 'exec node /server.mjs $RELEASE 0.0.0.0 8080 self'] }),
      },
    });

    it.each(['kill', 'power-loss'])('keep the data, and the version after a %s', async (fault) => {
      const outcome = await run({
        system: systemOf('new'),
        env: 'docker',
        nodes: 1,
        nemesis: [fault],
        rollback: true,
      });
      expect(outcome.results.reasons).toEqual([]);
      expect(releasesIn(outcome, 'n1').join()).toMatch(/^old,new(,new)+,old$/);
    });

    it('make the run invalid if a node aborts instead of stopping', async () => {
      const changes = { env: 'docker', nodes: 1, nemesis: [], timeLimit: 1, rollback: true } as const;
      const { results } = await run({ ...changes, system: systemOf('aborting') });
      expect(results.reasons[0]).toMatch(/^crashes: n1 exited with code 13\d while it shut down/);
    });

    it('must exist before the run', async () => {
      // The name is invalid, so that the engine asks no registry.
      await expect(run({ system: systemOf('NO SUCH'), env: 'docker' })).rejects.toThrow(
        /of the version NO SUCH is not/,
      );
    });
  });

  describe('in a compose file', () => {
    function composeTest(second: { name: string; image?: string }): Partial<TestDefinition> {
      const service = (primary: string): object => ({
        image: version('new').image,
        command: ['sh', '-c', `exec node /server.mjs $$RELEASE 0.0.0.0 8080 ${primary}`],
        expose: ['8080'],
      });
      const services = {
        db: { ...service('self'), volumes: ['data:/data'] },
        app: { ...service('db:8080'), depends_on: ['db'], deploy: { replicas: 2 } },
      };
      const compose = join(store, 'compose.json');
      writeFileSync(compose, JSON.stringify({ services, volumes: { data: {} } }));
      return {
        compose,
        system: {
          name: 'shop',
          roles: {
            db: { versions: [version('old'), second] },
            app: { versions: [version('old'), { name: 'new' }] },
          },
        },
        nodes: { db: ['db'], app: ['app'] },
        clientRoles: ['app'],
      };
    }

    it("upgrade each role in turn, to the file's own image", async () => {
      const nemesis = ['kill:db', 'partition-one'];
      const outcome = await run({ ...composeTest({ name: 'new' }), nemesis, timeLimit: 20 });
      const { reasons, versions = [] } = outcome.results;
      expect(reasons).toEqual([]);
      const bare = outcome.results.remarks
        ?.join()
        .match(/service \w+ has no volume of its own, so a change/g);
      expect(bare).toEqual([expect.stringContaining('app')]);
      const upgraded = versions.filter(({ version: name }) => name === 'new').map(({ node }) => node);
      expect([upgraded.length, upgraded[0]]).toEqual([3, 'db']);
      expect(releasesIn(outcome, 'db').join()).toMatch(/^old,new(,new)+$/);
      for (const node of upgraded.slice(1)) expect(releasesIn(outcome, node)).toEqual(['old', 'new']);
    });

    it('make the run invalid if a service does not come up', async () => {
      const { results } = await run({
        ...composeTest(version('refusing')),
        nemesis: [],
        startTimeoutMs: 10_000,
      });
      expect(results.verdict).toBe('invalid');
      expect(results.reasons[0]).toMatch(/^upgrade: db did not come up on version refusing/);
    });
  });
});
