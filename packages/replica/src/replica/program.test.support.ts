// A member in a process of its own. It never calls `process.exit`, so it ends only if the replica leaves nothing open.
import { once } from 'node:events';

import { ListMachine } from './list-machine.test.support.ts';
import { startReplica } from './start-replica.ts';
import type { ReplicaOptions } from './types.ts';

const terminated = once(process, 'SIGTERM');
const options = JSON.parse(process.argv[2] ?? '') as ReplicaOptions<ListMachine>;
await using replica = await startReplica({ ...options, stateMachine: new ListMachine() });
process.stdout.write(`listening at level ${replica.level}\n`);
await terminated;
