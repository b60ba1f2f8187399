// The pages of the site that other programs write.
import { execFileSync, spawnSync } from 'node:child_process';
import { cpSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';

const HERE = fileURLToPath(new URL('.', import.meta.url));
const ROOT = join(HERE, '..', '..', '..');
const INVALID = 1;

/** `args` are further arguments of TypeDoc. */
export function writeApiReference(out: string, ...args: readonly string[]): void {
  const program = ['--import', 'tsx', join(HERE, 'api-reference.ts')];
  execFileSync(process.execPath, [...program, '--out', out, '--logLevel', 'Error', ...args], {
    stdio: 'inherit',
  });
}

/**
 * Analyzes a stored run of the deliberately naive store, so that the report has a violation to show. The analysis
 * writes into the run's folder, so it works on a copy at `run`.
 */
export function writeReport(file: string, run: string): void {
  // Recorded with: seaworthy-chaos run --system naive --env proxies --nodes 3 --nemesis partition-leader,kill
  //   --keys 2 --rate 10 --time-limit 18s --seed 1
  cpSync(join(HERE, 'testdata', 'naive-run'), run, { recursive: true });
  const command = join(ROOT, 'packages', 'chaos', 'bin', 'seaworthy-chaos.js');
  const { status, stdout, stderr } = spawnSync(process.execPath, [command, 'analyze', run], {
    encoding: 'utf8',
  });
  if (status !== INVALID)
    throw new Error(`the analysis for the report ended with ${status}, not INVALID:\n${stdout}${stderr}`);
  cpSync(join(run, 'index.html'), file);
}
