import { execFileSync, spawnSync } from 'node:child_process';
import { mkdirSync, mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';

import { expect, it, onTestFinished } from 'vitest';

import { isolateMounts } from './isolate-mounts.ts';

it.skipIf(process.platform !== 'linux')(
  'a filesystem inside a read-only folder is read-only too',
  ({ skip }) => {
    const folder = mkdtempSync(join(tmpdir(), 'seaworthy-mounts-'));
    const disk = join(folder, 'second disk');
    mkdirSync(disk);
    const isMounted = spawnSync('mount', ['-t', 'tmpfs', 'tmpfs', disk]).status === 0;
    onTestFinished(() => {
      if (isMounted) execFileSync('umount', [disk]);
      rmSync(folder, { recursive: true });
    });
    if (!isMounted) skip();
    const [a, allowed] = [{ volumes: [`${folder}:/all:ro`] }, { volumes: [`${folder}:/all:ro`] }];
    const covered = { volumes: [`${folder}:/all:ro`, '/all/second disk'] };
    const options = { labels: {}, nodes: [], allowOutside: ['allowed'], onWithheld: () => undefined };
    isolateMounts(
      { services: { a, allowed, covered } },
      { ...options, projectFolder: tmpdir(), scratch: tmpdir(), imageVolumes: () => [] },
    );
    for (const { volumes } of [a, allowed])
      expect(volumes[1]).toEqual({
        type: 'bind',
        source: disk,
        target: '/all/second disk',
        read_only: true,
      });
    expect(covered.volumes).toHaveLength(2);
  },
);
