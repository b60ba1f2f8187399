import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';

import { onTestFinished } from 'vitest';

import { runCli } from '../program.ts';

export async function temporaryFile(name: string): Promise<string> {
  const folder = await mkdtemp(join(tmpdir(), 'seaworthy-check-'));
  onTestFinished(() => rm(folder, { recursive: true }));
  return join(folder, name);
}

/** Runs `check` on a history. `out` includes the error output. */
export async function checkText(
  history: string | Uint8Array,
  flags: string,
): Promise<{ code: number; out: string }> {
  const path = await temporaryFile('history');
  await writeFile(path, history);
  let out = '';
  const write = (text: string): void => void (out += text);
  const output = { isTerminal: false, columns: 80, write };
  const code = await runCli(['check', path, ...flags.split(' ')], { output, printError: write });
  return { code, out };
}
