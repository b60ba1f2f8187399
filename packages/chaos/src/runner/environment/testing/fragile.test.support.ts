import { connect } from 'node:net';
import { text } from 'node:stream/consumers';

import { until } from '@seaworthy/test-support';

import { endpointOf } from '../endpoint.ts';
import type { Environment, NodeAddress } from '../environment.ts';

/**
 * A server for `node -e`, with its port as the argument. It answers with its process id, and exits if it was sent a code.
 * With a second argument, it exits after that many milliseconds.
 */
export const FRAGILE = `
const [port, lifeMs] = process.argv.slice(1).map(Number);
const panic = (code) => { console.error('panic ' + code); process.exit(code); };
net.createServer((socket) => socket.on('error', () => {}).once('data', (data) => {
  socket.end(String(process.pid), () => String(data) === 'pid' || panic(Number(data)));
})).listen(port, '0.0.0.0');
if (lifeMs) setTimeout(panic, lifeMs, 3);`;

/**
 * A script that runs its arguments in a loop. It makes a {@link FRAGILE} server exit each time after living for longer
 * than one poll.
 */
export const IN_A_LOOP = 'while :; do "$@" 1500; done';

/** Resolves with the process id of the server, once one answers. */
export async function tell(environment: Environment, node: string, request: number | 'pid'): Promise<number> {
  const { host, port } = endpointOf(environment.nodes.find(({ id }) => id === node) as NodeAddress);
  const ask = async (): Promise<number | false> => {
    const socket = connect(port, host);
    socket.write(String(request));
    return Number(await text(socket)) || false;
  };
  return await until(`${node} to answer`, ask, { retryOnError: true });
}
