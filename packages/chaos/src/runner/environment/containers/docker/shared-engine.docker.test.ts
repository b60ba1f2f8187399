import { execFile, spawnSync } from 'node:child_process';
import { randomUUID } from 'node:crypto';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { promisify } from 'node:util';

import { programArgs, until } from '@seaworthy/test-support';
import { afterEach, beforeEach, describe, expect, it } from 'vitest';

import { docker, dockerQuietly, lines } from './docker-cli.ts';
import { prepareImage, releaseImage } from './image.ts';
import { labelFlags, removeLeftovers, removeRun } from './labels.ts';

const RUNNER = [process.execPath, ...programArgs(new URL('./other-runner.test.support.ts', import.meta.url))];
const canUnshare = spawnSync('unshare', ['--net', '--pid', '--fork', 'true']).status === 0;

async function run(...[program = '', ...args]: readonly string[]): Promise<string> {
  return (await promisify(execFile)(program, args)).stdout;
}

async function exists(kind: 'image' | 'volume' | 'network', name: string): Promise<boolean> {
  return (await dockerQuietly([kind, 'inspect', name])) !== '';
}

describe.skipIf(process.env['SEAWORTHY_TEST_DOCKER'] !== '1')(
  'on an engine that is shared with others, the runner',
  () => {
    let id: string;
    let folder: string;

    beforeEach(() => {
      id = `test-${randomUUID()}`;
      folder = mkdtempSync(join(tmpdir(), 'seaworthy-engine-'));
    });
    afterEach(async () => {
      const tags = await docker(['image', 'ls', '--format', '{{.Repository}}:{{.Tag}}']);
      await dockerQuietly(['image', 'rm', ...lines(tags).filter((tag) => tag.includes(id))]);
      await removeRun(id);
      rmSync(folder, { recursive: true });
    });

    async function build(version: number): Promise<string> {
      const dockerfile = join(folder, 'Dockerfile');
      writeFileSync(dockerfile, `# ${version}\nFROM scratch AS ${id}\nCOPY Dockerfile /\n`);
      return await prepareImage({ dockerfile, context: folder, target: id });
    }

    it('keeps an outdated image only while the user or a run has a tag on it', async () => {
      const idOf = (tag: string): Promise<string> => docker(['image', 'inspect', '-f', '{{.Id}}', tag]);
      const tagged = await build(1);
      await docker(['tag', tagged, `kept-${id}`]);
      await releaseImage(tagged);
      const unused = await build(2);
      const unusedId = await idOf(unused);
      await releaseImage(unused);
      const used = await build(3);
      const usedId = await idOf(used);
      await releaseImage(await build(4));

      expect(await exists('image', `kept-${id}`)).toBe(true);
      expect(await exists('image', unusedId)).toBe(false);
      expect(await idOf(used)).toBe(usedId);
      await releaseImage(used);
      expect(await exists('image', usedId)).toBe(false);
    });

    it('removes the leftovers of a dead runner, but nothing of a live run with the same id', async () => {
      const image = await build(1);
      const live = await docker(['volume', 'create', ...labelFlags(id)]);
      const [volume = '', tag = ''] = (await run(...RUNNER, 'leave', id, image)).split(' ');
      await removeLeftovers();
      // The runner of another test may be removing the same leftovers, and this call does not wait for that runner.
      await until('the removal of the volume', async () => !(await exists('volume', volume)));
      await until('the removal of the network', async () => !(await exists('network', `seaworthy-${id}`)));
      await until('the removal of the tag', async () => !(await exists('image', tag)));
      expect(await exists('volume', live)).toBe(true);
      expect(await exists('image', image)).toBe(true);
      await releaseImage(image);
    });

    it.runIf(canUnshare)(
      'leaves alone the resources of a runner in another pid namespace on the same host',
      async () => {
        const live = await docker(['volume', 'create', ...labelFlags(id)]);
        await run('unshare', '--pid', '--fork', '--mount-proc', ...RUNNER, 'clean', id);
        expect(await exists('volume', live)).toBe(true);
      },
    );

    it.runIf(canUnshare)('does not choose containers if their published ports are unreachable', async () => {
      const apart = ['unshare', '--net', 'sh', '-c', 'ip link set lo up && exec "$@"', 'sh'];
      expect(await run(...apart, ...RUNNER, 'choose', folder)).toMatch(
        /^local: .* publishes cannot be reached .*--network=host/,
      );
    });
  },
);
