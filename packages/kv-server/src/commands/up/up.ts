import { mkdirSync, mkdtempSync, readdirSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join, resolve } from 'node:path';

import { EncodingError, toUtf8 } from '@seaworthy/client/internal';
import { systemClock } from '@seaworthy/core';
import { StorageError } from '@seaworthy/storage-fs';

import { assertServerDirectory } from '../../server/directory-kind.ts';
import { EXIT, exitCodeOf } from '../exit-codes.ts';
import { LiveCluster } from './live-cluster.ts';
import { parseTopology, planFor, type Plan } from './topology.ts';
import { protectDirectory, secretFileIn } from './up-directory.ts';
import { readUpOptions, upHelp, type UpOptions } from './up-options.ts';

/** `seaworthy-server up`: a local cluster of processes, shown live. Resolves with an exit code. */
export async function up(argv: readonly string[]): Promise<number> {
  if (argv.includes('--help')) {
    process.stdout.write(upHelp());
    return EXIT.ok;
  }
  const read = readUpOptions(argv);
  if (!read.ok) return refuse(read.mistakes, EXIT.configuration);
  const { options } = read;
  let directory: string;
  let plan: Plan;
  try {
    directory = prepareDirectory(options);
    await assertNoOtherProgram(directory);
    plan = planIn(directory, options);
    if (plan.ok) await protectDirectory(directory);
  } catch (error) {
    if (error instanceof EncodingError) return refuse([error.message], EXIT.configuration);
    const exitCode = error instanceof StorageError ? exitCodeOf(error) : EXIT.directory;
    return refuse([error instanceof Error ? error.message : String(error)], exitCode);
  }
  if (!plan.ok) return refuse([plan.why], EXIT.configuration);
  try {
    const program = [...process.execArgv, process.argv[1] ?? ''];
    const nodeFlags = [...options.nodeFlags, '--secret-file', secretFileIn(directory)];
    return await new LiveCluster({ ...plan, directory, program, nodeFlags, clock: systemClock }).run();
  } finally {
    if (options.ephemeral) rmSync(directory, { recursive: true, force: true });
  }
}

function refuse(mistakes: readonly string[], exitCode: number): number {
  process.stderr.write(`seaworthy-server up: invalid options\n${mistakes.map((it) => `  ${it}\n`).join('')}`);
  return exitCode;
}

function prepareDirectory({ ephemeral, dataDirectory }: UpOptions): string {
  if (ephemeral) return mkdtempSync(join(tmpdir(), 'seaworthy-up-'));
  const directory = resolve(dataDirectory);
  mkdirSync(directory, { recursive: true });
  return directory;
}

/**
 * Throws if `directory` holds another program's data. `up` writes its logs into `directory`, and it moves and deletes
 * the subdirectories that are named like its nodes.
 */
async function assertNoOtherProgram(directory: string): Promise<void> {
  const ofNodes = readdirSync(directory).filter((name) => /^n\d+(\.old)?$/.test(name));
  for (const name of ['.', ...ofNodes]) await assertServerDirectory(join(directory, name));
  for (const name of ofNodes.filter((each) => each.endsWith('.old'))) {
    const entries = readdirSync(join(directory, name));
    if (entries.length > 0 && !entries.some((entry) => /^(?:identity|wal|lock|retired-.*)$/.test(entry)))
      throw new Error(
        `data-dir: ${join(directory, name)} is not the data of a node, and would be replaced; move it away`,
      );
  }
}

/** Reconciles the options with the `cluster.json` in `directory`, if there is one. */
function planIn(directory: string, options: UpOptions): Plan {
  const file = join(directory, 'cluster.json');
  const text = tryRead(file);
  const found = text === null ? null : parseTopology(text);
  if (text !== null && found === null)
    return {
      ok: false,
      why: `data-dir: expected a list of nodes in ${file}, found ${text.trim()}`,
    };
  return planFor(found, options);
}

function tryRead(file: string): string | null {
  try {
    return toUtf8(readFileSync(file), file).toString();
  } catch (error) {
    if (error instanceof Error && 'code' in error && error.code === 'ENOENT') return null;
    throw error;
  }
}
