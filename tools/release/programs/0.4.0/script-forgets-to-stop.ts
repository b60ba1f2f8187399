// A script ends although its systems run, are shared, and have faults in force.
import { startSystem } from '@seaworthy/chaos/runner';

import { system } from '../0.2.0/support/system.ts';

const onInterrupt = () => undefined;
process.on('SIGINT', onInterrupt);
for (const env of ['local', 'proxies'] as const) {
  const running = await startSystem({ system, env, nodes: 3 });
  await running.share();
  await running.inject('partition-flapping', 'n1');
  await running.inject('connection-reset', '@test');
  await running.inject('pause', 'n2');
}
process.off('SIGINT', onInterrupt);
