import { ChaosError, messageOf } from '../../errors.ts';
import { SBIN_FOLDERS } from './find-program.ts';
import { runIn, type Shell } from './shell.ts';
import type { NodeActions, NodeContext, SystemUnderTest } from './system.ts';

const IN_FOLDER = `cd "$1" && shift && PATH=$PATH:${SBIN_FOLDERS.join(':')} exec "$@"`;

/** Runs programs through `shell`, in a node's data directory. */
export function nodeActions(shell: Shell, dataDir: string): NodeActions {
  const inDataDir: Shell = (argv) => shell(['sh', '-c', IN_FOLDER, 'sh', dataDir, ...argv]);
  return {
    run: async (argv, options) => await runIn(inDataDir, wordsOf(argv), { input: options?.input }),
  };
}

/**
 * Converts the arguments to strings, since a test in plain JavaScript may pass numbers, such as ports. Throws
 * `bad_arguments`.
 */
export function wordsOf(argv: unknown): string[] {
  if (Array.isArray(argv) && argv.length > 0) return argv.map(String);
  throw new ChaosError('bad_arguments', 'run() expects a list: a program and its arguments');
}

/** Calls the system's `setUp`; its failure becomes `environment_failed` with the node's name. */
export async function setUpNode(
  system: SystemUnderTest,
  context: NodeContext,
  actions: NodeActions,
): Promise<void> {
  try {
    await system.setUp?.(context, actions);
  } catch (cause) {
    if (cause instanceof ChaosError && cause.code === 'environment_unavailable') throw cause;
    const text = `setUp failed for ${context.id}: ${messageOf(cause)}`;
    throw new ChaosError('environment_failed', text, { cause });
  }
}
