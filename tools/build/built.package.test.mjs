import { execFileSync } from 'node:child_process';
import { appendFileSync, mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';

import { expect, it, onTestFinished } from 'vitest';

import { isBuilt } from './built.mjs';

const BUILT = fileURLToPath(new URL('built.mjs', import.meta.url));

it('npm pack does not rebuild a package that is already built', () => {
  const cwd = fileURLToPath(new URL('../../packages/kv-server', import.meta.url));
  const output = execFileSync('npm', ['pack', '--dry-run'], { cwd, encoding: 'utf8', stdio: 'pipe' });
  expect(output).toContain('.tgz');
  expect(output).not.toMatch(/tsc -b|node bundle\.mjs/);
});

it('a build counts as outdated once the sources of a dependency have changed', () => {
  const packages = mkdtempSync(join(tmpdir(), 'seaworthy-built-'));
  onTestFinished(() => rmSync(packages, { recursive: true }));
  for (const [name, dependencies] of [
    ['core', {}],
    ['server', { '@seaworthy/core': '1' }],
  ]) {
    for (const folder of ['src', 'dist']) mkdirSync(join(packages, name, folder), { recursive: true });
    writeFileSync(join(packages, name, 'package.json'), JSON.stringify({ dependencies }));
    writeFileSync(join(packages, name, 'src', 'index.ts'), '');
  }
  const server = join(packages, 'server');
  expect(isBuilt(server)).toBe(false);
  execFileSync(process.execPath, [BUILT, 'record', 'build'], { cwd: server });
  writeFileSync(join(server, 'src', 'index.test.ts'), '');
  expect(isBuilt(server)).toBe(true);
  appendFileSync(join(packages, 'core', 'src', 'index.ts'), 'export {};');
  expect(isBuilt(server)).toBe(false);
});
