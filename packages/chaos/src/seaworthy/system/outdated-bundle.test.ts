import { mkdirSync, mkdtempSync, rmSync, utimesSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';

import { expect, it, onTestFinished } from 'vitest';

import { hasOutdatedBundle } from './outdated-bundle.ts';

it.each([
  ['packages/core/src/raft/log.ts', true],
  ['docker/Dockerfile', true],
  ['docker/image/health.pl', true],
  ['packages/core/src/raft/log.test.ts', false],
  ['packages/kv-server/src/page.generated.ts', false],
  ['packages/chaos/src/cli.ts', false],
])('hasOutdatedBundle decides whether a change to %s makes the bundle outdated (%s)', (changed, outdates) => {
  const repository = mkdtempSync(join(tmpdir(), 'seaworthy-bundle-'));
  onTestFinished(() => rmSync(repository, { recursive: true }));
  const files = ['docker/Dockerfile', 'packages/kv-server/bundle/seaworthy-server.mjs', changed];
  for (const [seconds, name] of files.entries()) {
    const path = join(repository, name);
    mkdirSync(dirname(path), { recursive: true });
    writeFileSync(path, '');
    utimesSync(path, seconds, seconds);
  }
  expect(hasOutdatedBundle(repository)).toBe(outdates);
});
