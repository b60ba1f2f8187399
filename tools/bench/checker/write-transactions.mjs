// Writes the history of a simulated database to a file, as Jepsen's JSON lines. Needs `--import tsx`.
import { closeSync, openSync, writeFileSync } from 'node:fs';

import { eventOf } from '../../../packages/porcupine/selftest/isolation/recorded.ts';
import { simulate } from '../../../packages/porcupine/selftest/isolation/simulate.ts';
import { partsOf } from '../../../packages/porcupine/src/isolation/levels.ts';
import { Rng } from '../../../packages/porcupine/src/rng.test.support.ts';

const { file, model, level, transactions, sessions, anomalies } = JSON.parse(process.argv[2]);
const rng = new Rng(1);
const rarely = anomalies / transactions;
const simulation = {
  model,
  level: partsOf(level),
  transactions,
  sessions,
  keys: 10,
  steps: 4,
  writesPerKey: 32,
  overlap: 2,
  lag: 2,
  timeouts: 0.000_1,
  hasFinalReads: false,
  faults: anomalies === 0 ? {} : { unchecked: rarely, stale: rarely },
};

const descriptor = openSync(file, 'w');
let text = '';
let index = 0;
let time = 0;
for (const { type, transaction } of simulate(simulation, rng)) {
  time += 1 + rng.below(200_000);
  text += `${JSON.stringify({ index: index++, time, ...eventOf(model, transaction, type) })}\n`;
  if (text.length < 1 << 20) continue;
  writeFileSync(descriptor, text);
  text = '';
}
writeFileSync(descriptor, text);
closeSync(descriptor);
console.log(JSON.stringify({ events: index }));
