// A runner for a test to kill. It starts two nodes, pauses one of them, and prints a line. Its arguments are the
// environment, the run's id and the run's folder.
import { until } from '@seaworthy/test-support';

import { seaworthyServer } from '../../../../seaworthy/system/server.ts';
import { httpStatus } from '../../../../seaworthy/system/status.ts';
import { chooseEnvironment, type EnvironmentChoice } from '../../choose-environment.ts';
import type { NodeCommand } from '../../system.ts';
import { temporaryFolder } from './temporary-folder.ts';

const [choice, runId, directory] = process.argv.slice(2) as [EnvironmentChoice, string, string];
/**
 * A process that waits forever. Its command line contains the id of the run, as the name of a file that does not exist.
 */
const waiter = `tail -f /dev/null ${runId}`;
/**
 * A shell with a daemon and two children. The children run in the background, because dash starts a foreground child
 * with vfork, and cannot be stopped until that child has called exec.
 */
const command = (): NodeCommand => ({
  argv: ['sh', '-c', `(setsid ${waiter} &); ${waiter} & ${waiter} & wait`],
});
const { container } = seaworthyServer();
const environment = await chooseEnvironment(choice, {
  system: {
    name: 'waiter',
    electionTimeoutMs: 500,
    runtime: 'native',
    command,
    status: httpStatus,
    ...(container === undefined ? {} : { container: { ...container, command, keepsClocks: true } }),
  },
  nodes: ['n1', 'n2'],
  runId,
  directory,
});
await temporaryFolder('scratch-', directory);
(await temporaryFolder('kept-', directory)).keep();
await environment.start();
for (const { id } of environment.nodes)
  await until(`the processes of ${id}`, async () => (await environment.processes?.(id))?.running === 4, {
    retryOnError: true,
  });
await environment.pause('n2');
process.stdout.write(`${JSON.stringify(await environment.processes?.('n2'))}\n`);
setInterval(() => undefined, 1000);
