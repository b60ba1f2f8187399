// Runs the bystanders in a separate process from the load's clients. Otherwise, the time that those clients spend
// decoding would count as the server's delay.
import { once } from 'node:events';

import { startBystanders } from './bystander.ts';

process.once('disconnect', () => process.exit());
const bystanders = await startBystanders(
  ...(JSON.parse(process.argv[2] ?? '') as Parameters<typeof startBystanders>),
);
process.send?.('ready');
await once(process, 'message');
bystanders.begin();
await once(process, 'message');
process.send?.(await bystanders.stop());
