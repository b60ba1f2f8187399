import { runIn, type Shell } from '../../../shell.ts';
import { containerState } from '../../container-state.ts';

/**
 * A shell in the network namespace of a holder, so that the images under test need no tools and no capabilities.
 * `useHelper`: through the engine, also where `nsenter` would do.
 */
export async function networkShell(holder: string, useHelper: boolean): Promise<Shell> {
  const throughEngine: Shell = (argv) => ['docker', 'exec', '--interactive', holder, ...argv];
  if (useHelper || process.getuid?.() !== 0) return throughEngine;
  const { namespaceFile } = await containerState(holder);
  // By the file and not by a process id, which may pass to a process in this computer's own namespace.
  const direct: Shell = (argv) => ['nsenter', `--net=${namespaceFile}`, '--', ...argv];
  return await runIn(direct, ['sh', '-c', 'command -v ip && iptables -w -S']).then(
    () => direct,
    () => throughEngine,
  );
}
