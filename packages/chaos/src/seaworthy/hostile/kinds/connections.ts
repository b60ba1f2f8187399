import { pauseFor } from '../../../util/pause-for.ts';
import { httpCall } from '../callers/http-call.ts';
import { NativeCaller } from '../callers/native-caller.ts';
import { openWebSocket, untilClosed } from '../callers/open-web-socket.ts';
import { rawCall } from '../callers/raw-call.ts';
import { allServers, runClients, type Kind, type ServerPorts } from '../kind.ts';

/** Connections per server; more than its limit of file descriptors. */
const TOO_MANY = 600;
const RETRY_MS = 250;
const WORKERS = 20;

/** These clients open more WebSockets than the server has file descriptors, and leave them idle. */
export const idleWebSockets: Kind = async (context) => {
  const { signal, tally } = context;
  const servers = allServers(context);
  await runClients(context, TOO_MANY * servers.length, async (client) => {
    tally.count('WebSockets');
    const socket = await openWebSocket(context, servers[client % servers.length] as ServerPorts);
    if (socket !== null) await untilClosed(socket, signal);
    await pauseFor(RETRY_MS, signal);
  });
};

/** These clients connect and send nothing, like port scanners and some load balancers. */
export const silentConnections: Kind = async (context) => {
  const servers = allServers(context);
  await runClients(context, TOO_MANY * servers.length, async (client) => {
    context.tally.count('connections');
    await rawCall(context, (servers[client % servers.length] as ServerPorts).clients, () => undefined);
    await pauseFor(RETRY_MS, context.signal);
  });
};

/** These clients open a new connection for each request: WebSocket, or HTTP without keep-alive. */
export const reconnecting: Kind = async (context) => {
  const { leader, tally } = context;
  const key = Buffer.from('greedy/reconnecting');
  await runClients(context, WORKERS, async (client) => {
    tally.count('connections');
    if (client % 2 === 0) {
      await httpCall(context, leader, {
        path: '/v1/kv/greedy%2Freconnecting',
        headers: { connection: 'close' },
      });
      return;
    }
    const caller = await NativeCaller.open(context, leader);
    caller?.send([{ op: 'put', key, value: key }]);
    await caller?.end();
  });
};
