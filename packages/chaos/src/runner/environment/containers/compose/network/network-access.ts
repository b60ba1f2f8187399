import { runIn, type Shell } from '../../../shell.ts';
import { containerState } from '../../container-state.ts';

/**
 * Returns a shell in the network namespace of a holder, so that the images under test need no tools and no
 * capabilities. With `useHelper`, the shell goes through the engine even where `nsenter` would work.
 */
export async function networkShell(holder: string, useHelper: boolean): Promise<Shell> {
  const throughEngine: Shell = (argv) => ['docker', 'exec', '--interactive', holder, ...argv];
  if (useHelper || process.getuid?.() !== 0) return throughEngine;
  const { namespaceFile } = await containerState(holder);
  // Enter the namespace by its file, because a process id could be reused by a process in the host's own namespace.
  const direct: Shell = (argv) => ['nsenter', `--net=${namespaceFile}`, '--', ...argv];
  return await runIn(direct, ['sh', '-c', 'command -v ip && iptables -w -S']).then(
    () => direct,
    () => throughEngine,
  );
}
