// The workloads that exist only under Maelstrom's names. Maelstrom also has `unique-ids` and `kafka`. Each checker
// requires what Maelstrom requires. Anything that the runner requires beyond that and beyond the workload's model is a
// rule, which a test can waive.
import type { Workload } from '../workload.ts';
import { counterOnAllNodes } from './counters.ts';
import { echoWorkload } from './echo.ts';
import { linKvWorkload } from './lin-kv.ts';
import { setOnAllNodes } from './sets.ts';
import { maelstromTransactions } from './transactions.ts';

export const MAELSTROM_WORKLOADS = {
  echo: echoWorkload,
  broadcast: (options) => setOnAllNodes('broadcast', options),
  'g-set': (options) => setOnAllNodes('g-set', options),
  'g-counter': (options) => counterOnAllNodes('g-counter', options),
  'pn-counter': (options) => counterOnAllNodes('pn-counter', options),
  'lin-kv': linKvWorkload,
  'txn-list-append': (options) => maelstromTransactions('list-append', options),
  'txn-rw-register': (options) => maelstromTransactions('rw-register', options),
} satisfies Record<string, (options?: object) => Workload>;

export type MaelstromWorkloadName = keyof typeof MAELSTROM_WORKLOADS;
