// A toolchain takes minutes to install and test, and the package tests install the archives already.
import { execFileSync } from 'node:child_process';

import { expect, it } from 'vitest';

import { buildImage, installFromGit, installFromTarballs } from './installs.ts';

it.skipIf(process.platform === 'win32').each([
  ['npm pack', installFromTarballs],
  ['npm install --allow-git', installFromGit],
  ['docker build', buildImage],
])('the script with `%s` finds its commands, and is well-formed', (command, script) => {
  expect(script()).toContain(command);
  expect(() => execFileSync('bash', ['-n'], { input: script() })).not.toThrow();
});
