import { join } from 'node:path';

import { LOCAL_SHELL, runIn } from '../shell.ts';

/** Terminates a running child of this process with its descendants. The caller verifies the effect. */
export async function killWindowsTree(pid: number): Promise<void> {
  const taskkill = join(process.env['SystemRoot'] ?? 'C:\\Windows', 'System32', 'taskkill.exe');
  const argv = [taskkill, '/f', '/t', '/pid', String(pid)];
  await runIn(LOCAL_SHELL, argv, { timeoutMs: 10_000 }).catch(() => undefined);
}
