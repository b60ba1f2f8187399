import { execFileSync } from 'node:child_process';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { pathToFileURL } from 'node:url';

import { expect, it, onTestFinished } from 'vitest';

import { lastRelease } from './last-release.mjs';

it('lastRelease finds the newest release before HEAD, and refuses a shallow clone', () => {
  const cwd = mkdtempSync(join(tmpdir(), 'seaworthy-releases-'));
  onTestFinished(() => rmSync(cwd, { recursive: true }));
  const settings = ['user.name=test', 'user.email=test@example.com', 'commit.gpgsign=false'].flatMap(
    (setting) => ['-c', setting],
  );
  const git = (...args) =>
    execFileSync('git', [...settings, ...args], { cwd, encoding: 'utf8', stdio: 'pipe' }).trim();
  const commit = (subject) => {
    git('commit', '--allow-empty', '--message', subject);
    return git('rev-parse', '--short', 'HEAD');
  };
  git('init');
  const first = commit('Release 0.2.0');
  commit('Release 3 locks at once');
  const second = commit('Release 0.3.0');
  expect(lastRelease(cwd)).toBe(first);
  commit('Change something');
  expect(lastRelease(cwd)).toBe(second);
  git('clone', '--depth', '1', pathToFileURL(cwd).href, 'shallow');
  expect(() => lastRelease(join(cwd, 'shallow'))).toThrow('--unshallow');
});
