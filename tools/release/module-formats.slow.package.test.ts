import { execFile } from 'node:child_process';
import { rm } from 'node:fs/promises';
import { fileURLToPath } from 'node:url';
import { promisify } from 'node:util';

import { afterAll, beforeAll, it } from 'vitest';

import { describeCommonJs } from './describe-commonjs.test.support.ts';
import { installPackages, PACKAGES } from './installed-packages.test.support.ts';

const run = promisify(execFile);
const root = fileURLToPath(new URL('../..', import.meta.url));

let project: string;
let tarballs: Map<string, string>;

beforeAll(async () => {
  ({ project, tarballs } = await installPackages());
});

afterAll(() => rm(project, { recursive: true, force: true }));

describeCommonJs(() => project, { client: '@seaworthy/client', testing: '@seaworthy/kv-server/testing' });

for (const name of PACKAGES)
  it(`${name}: publint and attw report no problems`, async () => {
    const tarball = tarballs.get(name) ?? '';
    await run('npx', ['publint', '--strict', tarball], { cwd: root });
    // A style sheet has no types.
    const styles = ['--exclude-entrypoints', 'page/base.css', 'page/transactions.css', 'live/page.css'];
    // It is intended that `require` resolves to an ES module, so that rule is ignored. The profile `esm-only` is not
    // used, because it would also skip `moduleResolution: node10`.
    await run('npx', ['attw', tarball, '--ignore-rules', 'cjs-resolves-to-esm', ...styles], { cwd: root });
  });
