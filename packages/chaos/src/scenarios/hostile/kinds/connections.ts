import { pauseFor } from '../../../util/pause-for.ts';
import { httpCall } from '../callers/http-call.ts';
import { NativeCaller } from '../callers/native-caller.ts';
import { openWebSocket, untilClosed } from '../callers/open-web-socket.ts';
import { rawCall } from '../callers/raw-call.ts';
import { allServers, crowd, type Kind, type ServerPorts } from '../kind.ts';

/** To each server; more than it has descriptors. */
const TOO_MANY = 600;
const AGAIN_MS = 250;
const WORKERS = 20;

export const idleWebSockets: Kind = {
  does: 'open more WebSockets than the server has file descriptors, and leave them idle',
  run: async (scene) => {
    const { signal, tally } = scene;
    const servers = allServers(scene);
    await crowd(scene, TOO_MANY * servers.length, async (client) => {
      tally.did('WebSockets');
      const socket = await openWebSocket(scene, servers[client % servers.length] as ServerPorts);
      if (socket !== null) await untilClosed(socket, signal);
      await pauseFor(AGAIN_MS, signal);
    });
  },
};

export const silentConnections: Kind = {
  does: 'connect and send nothing, like port scanners and some load balancers',
  run: async (scene) => {
    const servers = allServers(scene);
    await crowd(scene, TOO_MANY * servers.length, async (client) => {
      scene.tally.did('connections');
      await rawCall(scene, (servers[client % servers.length] as ServerPorts).clients, () => undefined);
      await pauseFor(AGAIN_MS, scene.signal);
    });
  },
};

export const reconnecting: Kind = {
  does: 'open a new connection for each request: WebSocket, or HTTP without keep-alive',
  run: async (scene) => {
    const { leader, tally } = scene;
    const key = Buffer.from('greedy/reconnecting');
    await crowd(scene, WORKERS, async (client) => {
      tally.did('connections');
      if (client % 2 === 0) {
        await httpCall(scene, leader, {
          path: '/v1/kv/greedy%2Freconnecting',
          headers: { connection: 'close' },
        });
        return;
      }
      const caller = await NativeCaller.open(scene, leader);
      caller?.ask([{ op: 'put', key, value: key }]);
      await caller?.end();
    });
  },
};
