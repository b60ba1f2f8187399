import { execFile, spawn } from 'node:child_process';
import { once } from 'node:events';
import { existsSync } from 'node:fs';
import { mkdir, open, readFile, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';

import type { Results } from '../../../packages/chaos/src/runner/verdict/results.ts';
import type { Anomaly } from '../other-systems/jepsen/findings.ts';
import { shows } from '../other-systems/jepsen/shows.ts';
import { isThorough, timeLimit } from './depth.ts';
import type { Outcome } from './subject.ts';

const CLI = fileURLToPath(new URL('../../../packages/chaos/dist/cli.js', import.meta.url));
/** A runner that takes this long is assumed to hang. Once it is killed, its watchdog removes the nodes. */
const DEADLINE_MS = 15 * 60_000;

interface TestRun {
  /** Default: the test of Seaworthy. */
  readonly file?: string;
  /** Default: the command of this checkout. */
  readonly cli?: string;
  readonly seed: number;
  /** What counts as the bug. Default: any violation. */
  readonly anomaly?: Anomaly;
  /** The folder for the command's output and results. */
  readonly folder: string;
  readonly flags?: readonly string[];
  readonly env?: Readonly<Record<string, string>>;
}

/** Runs the command that a user would type. */
export async function runTestFile({
  file,
  cli = CLI,
  seed,
  anomaly,
  folder,
  flags = [],
  env,
}: TestRun): Promise<Outcome> {
  const [logPath, resultsPath] = [join(folder, 'output.log'), join(folder, 'latest', 'results.json')];
  const args = [
    cli,
    'run',
    ...(file === undefined ? [] : [file]),
    '--seed',
    String(seed),
    '--store',
    folder,
    '--stop-at-first-violation',
    ...flags,
    ...(isThorough() ? ['--thorough'] : []),
    ...(timeLimit() === undefined ? [] : ['--time-limit', String(timeLimit())]),
  ];
  await mkdir(folder, { recursive: true });
  const log = await open(logPath, 'w');
  const start = performance.now();
  const child = spawn(process.execPath, args, {
    stdio: ['ignore', log.fd, log.fd],
    env: { ...process.env, ...env },
    timeout: (isThorough() ? 4 : 1) * DEADLINE_MS,
    killSignal: 'SIGKILL',
  });
  await once(child, 'exit').finally(() => log.close());
  const ended = { folder, seconds: (performance.now() - start) / 1000 };

  // Only the exit codes up to 2 are verdicts.
  if (child.exitCode === null || child.exitCode > 2 || !existsSync(resultsPath)) {
    const lines = (await readFile(logPath, 'utf8')).trimEnd().split('\n');
    const message = lines.find((line) => /^error\b/i.test(line)) ?? lines.at(-1);
    const reason = child.signalCode === null ? message : `the command was ended by ${child.signalCode}`;
    return { ...ended, verdict: 'error', isCaught: false, reason };
  }
  const results = JSON.parse(await readFile(resultsPath, 'utf8')) as Results;
  const { verdict, reasons } = results;
  const isCaught = anomaly === undefined ? verdict === 'invalid' : shows(results, anomaly);
  const shrink = async (): Promise<string> => {
    const words = [cli, 'shrink', join(folder, 'latest')];
    const options = { env: { ...process.env, ...env }, timeout: DEADLINE_MS };
    const text = await new Promise<string>((resolve) => {
      execFile(process.execPath, words, options, (_, stdout, stderr) => resolve(stdout + stderr));
    });
    await writeFile(join(folder, 'shrink.log'), text);
    return text;
  };
  return { ...ended, verdict, isCaught, reason: reasons[0], shrink };
}
