// A script keeps a system up until a signal, and shares a connection between its own fault and its assertions.
import { once } from 'node:events';
import { connect, type Socket } from 'node:net';

import { defineFault, startSystem } from '@seaworthy/chaos/runner';

import { system } from '../0.2.0/support/system.ts';

// If the process ends early, the unsettled `await` gives the exit code 13.
const running = await startSystem({ system, env: 'proxies', nodes: 1 });
const { host, port } = running.node('n1');
let socket: Socket | undefined;
const open = () => (socket ??= connect(port, host));
await running.inject(
  defineFault({
    name: 'own',
    prepare: () => once(open(), 'connect').then(() => ({ nodes: ['n1'], description: 'own' })),
    start: () => undefined,
    evidence: () => 'seen',
    stop: () => undefined,
  }),
);
await once(open().end().resume(), 'close');

// This stands for a person at the terminal, and so must not keep the process alive.
setTimeout(() => process.kill(process.pid, 'SIGUSR2'), 100).unref();
await once(process, 'SIGUSR2');
await running.heal();
await running.inject('kill', 'n1');
await running.stop();
