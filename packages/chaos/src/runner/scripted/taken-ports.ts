import { connect } from 'node:net';

import { warn } from '../../util/unknown-names.ts';
import type { Environment } from '../environment/environment.ts';
import { readSocketTable } from '../environment/local/socket-table.ts';

/**
 * Warns of each port that the compose file publishes and on which a local server is already listening, such as the
 * developer's own database. Warning only when the test connects would be too late, and would miss child processes and
 * native drivers.
 */
export async function warnOfTakenPorts({ hostPorts = [] }: Environment): Promise<void> {
  if (hostPorts.length === 0) return;
  // If the kernel lists its sockets, use that list, so that no connection is made to the other server.
  const listeners = readSocketTable('tcp')?.filter(({ remotePort }) => remotePort === 0);
  for (const { service, port } of hostPorts)
    if (listeners?.some(({ localPort }) => localPort === port) ?? (await accepts(port)))
      warn(
        `localhost:${port}, which the compose file publishes for ${service}, leads to another server on this computer and not to the test's copy; give the code under test the address of node('${service}')`,
      );
}

function accepts(port: number): Promise<boolean> {
  const socket = connect(port, 'localhost');
  return new Promise<boolean>((resolve) => {
    socket.once('connect', () => resolve(true)).once('error', () => resolve(false));
  }).finally(() => socket.destroy());
}
