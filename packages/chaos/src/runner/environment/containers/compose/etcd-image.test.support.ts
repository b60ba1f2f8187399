import { execFileSync, spawnSync } from 'node:child_process';
import { cpSync, mkdirSync, realpathSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';

import { docker } from '../docker/docker-cli.ts';

const ETCD = spawnSync('sh', ['-c', 'command -v etcd'], { encoding: 'utf8' }).stdout?.trim() ?? '';

export const CAN_RUN_ETCD: boolean = process.env['SEAWORTHY_TEST_DOCKER'] === '1' && ETCD !== '';

/**
 * Writes the build context of an image that contains only this computer's etcd. The image has no shell, does not run as
 * root, and needs no registry.
 */
export function writeEtcdImage(context: string): void {
  const libraries = spawnSync('ldd', [ETCD], { encoding: 'utf8' }).stdout.match(/\/\S+/g) ?? [];
  mkdirSync(join(context, 'data'), { recursive: true });
  for (const library of libraries) cpSync(realpathSync(library), join(context, 'root', library));
  cpSync(realpathSync(ETCD), join(context, 'root/etcd'));
  const lines = ['FROM scratch', 'COPY root /', 'COPY --chown=1000:1000 data /data', 'USER 1000:1000'];
  writeFileSync(join(context, 'Dockerfile'), [...lines, 'EXPOSE 2379 2380', 'CMD ["/etcd"]\n'].join('\n'));
}

export function buildEtcdImage(context: string, tag: string): void {
  writeEtcdImage(context);
  execFileSync('docker', ['build', '-q', '-t', tag, context], { stdio: 'pipe' });
}

/** The containers, networks and volumes of a run, found by their names. */
export async function leftoversOf(runId: string): Promise<string> {
  const filter = ['-q', '--filter', `name=seaworthy-${runId}`];
  const lists = [
    ['ps', '-a'],
    ['network', 'ls'],
    ['volume', 'ls'],
  ];
  const found = await Promise.all(lists.map((list) => docker([...list, ...filter])));
  return found.join('') + (await docker(['ps', '-aq', '--filter', `label=seaworthy.chaos=${runId}`]));
}
