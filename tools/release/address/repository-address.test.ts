import { execFileSync } from 'node:child_process';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';

import { expect, it, onTestFinished } from 'vitest';

import { repositoryAddress, webAddressOf } from './repository-address.ts';

it.each([
  ['https://ann:secret@git.example/a/b.git?token=secret', 'https://git.example/a/b'],
  ['http://git.example:3000/a/b/', 'http://git.example:3000/a/b'],
  ['git@git.example:a/b.git', 'https://git.example/a/b'],
  ['ssh://git@git.example:2222/a/b.git', 'https://git.example/a/b'],
  ['ann:secret@git.example:a/b', null],
  ['../b', null],
  ['file:///a/b', null],
  ['C:/a/b', null],
])('the remote %s has the address %s', (remote, address) => {
  expect(webAddressOf(remote)).toBe(address);
});

it("the repository's address comes from GitHub's variables, or else from git's origin, or else is null", () => {
  const cwd = mkdtempSync(join(tmpdir(), 'seaworthy-address-'));
  onTestFinished(() => rmSync(cwd, { recursive: true }));
  execFileSync('git', ['init', '--quiet'], { cwd });
  expect(repositoryAddress(cwd, {})).toBeNull();
  execFileSync('git', ['remote', 'add', 'origin', 'git@git.example:a/b.git'], { cwd });
  expect(repositoryAddress(cwd, {})).toBe('https://git.example/a/b');
  const env = { GITHUB_SERVER_URL: 'https://hub.example', GITHUB_REPOSITORY: 'c/d' };
  expect(repositoryAddress(cwd, env)).toBe('https://hub.example/c/d');
});
