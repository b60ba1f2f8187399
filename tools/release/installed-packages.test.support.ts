import { execFile } from 'node:child_process';
import { mkdtemp, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { promisify } from 'node:util';

const run = promisify(execFile);
const root = fileURLToPath(new URL('../..', import.meta.url));

export const PACKAGES: readonly string[] = [
  'core',
  'porcupine',
  'transport-ws',
  'storage-fs',
  'replica',
  'client',
  'kv-server',
  'chaos',
];

/**
 * Packs every package and installs the tarballs, and nothing else, into an empty project. The packages are built before the
 * tests start, so their `prepack` scripts are skipped.
 */
export async function installPackages(): Promise<{ project: string; tarballs: Map<string, string> }> {
  const tarballs = new Map<string, string>();
  const project = await mkdtemp(join(tmpdir(), 'seaworthy-publish-'));
  for (const name of PACKAGES) {
    const directory = join(root, 'packages', name);
    const { stdout } = await run(
      'npm',
      ['pack', '--ignore-scripts', '--json', '--pack-destination', project],
      {
        cwd: directory,
      },
    );
    const [packed] = Object.values(JSON.parse(stdout) as Record<string, { filename: string }>);
    tarballs.set(name, join(project, packed?.filename ?? ''));
  }
  await writeFile(
    join(project, 'package.json'),
    JSON.stringify({ name: 'empty', private: true, type: 'module' }),
  );
  await run('npm', ['install', '--prefer-offline', '--no-audit', '--no-fund', ...tarballs.values()], {
    cwd: project,
  });
  return { project, tarballs };
}
