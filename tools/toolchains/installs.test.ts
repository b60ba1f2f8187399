// These tests do not run the scripts. Installing and testing a toolchain takes minutes, and the package tests already
// install the archives.
import { execFileSync } from 'node:child_process';

import { expect, it } from 'vitest';

import { buildImage, installFromGit, installFromTarballs } from './installs.ts';

it.skipIf(process.platform === 'win32').each([
  ['npm pack', installFromTarballs],
  ['npm install --allow-git', installFromGit],
  ['docker build', buildImage],
])('the generated script contains `%s`, and is valid bash', (command, script) => {
  expect(script()).toContain(command);
  expect(() => execFileSync('bash', ['-n'], { input: script() })).not.toThrow();
});
