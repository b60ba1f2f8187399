import { Agent } from 'node:http';
import net, { type NetConnectOpts, type Socket } from 'node:net';

/** Connects through the patched `net.connect`; Node's own agent keeps a reference to the real one. */
class SimulatedAgent extends Agent {
  override createConnection(options: NetConnectOpts): Socket {
    return net.connect(options);
  }
}

export function simulatedAgent(): Agent {
  return new SimulatedAgent({ keepAlive: true });
}
