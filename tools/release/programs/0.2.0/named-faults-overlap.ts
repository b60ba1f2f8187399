// Three named faults fit into 15 s if two may overlap.
import { expectValid } from './support/system.ts';
import { tickets } from './support/tickets.ts';

await expectValid({ ...tickets, nemesis: ['partition-one', 'kill', 'pause'], overlap: 2, timeLimit: 15 });
