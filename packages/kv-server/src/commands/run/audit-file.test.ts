import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';

import { expect, it, onTestFinished } from 'vitest';

import { EXIT } from '../exit-codes.ts';
import { AuditFile } from './audit-file.ts';

it('the audit log is appended only to an audit log or an empty file', () => {
  const directory = mkdtempSync(join(tmpdir(), 'audit-'));
  onTestFinished(() => rmSync(directory, { recursive: true, force: true }));
  const path = join(directory, 'file');
  const open = (): AuditFile => new AuditFile(path, () => undefined);
  const file = open();
  file.write({ time: 0 } as Parameters<AuditFile['write']>[0]);
  open().write({ time: 1 } as Parameters<AuditFile['write']>[0]);
  expect(readFileSync(path, 'utf8').trim().split('\n')).toHaveLength(2);

  writeFileSync(path, 'a secret');
  expect(open).toThrow(expect.objectContaining({ exitCode: EXIT.configuration }));
  expect(() => file.reopen()).toThrow(/is not an audit log/);
  expect(readFileSync(path, 'utf8')).toBe('a secret');
});
