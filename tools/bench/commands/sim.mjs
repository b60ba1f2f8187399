// How fast the simulation is: plans of five nodes and a minute of virtual time, drawn from seeds 1, 2, …, run one after
// the other in this process. The hash of all traces is left alone by what only makes the simulation faster. The last line is the
// floor: five nodes that do nothing but tick and send heartbeats for that minute.
// npx nx run tools:bench sim [--runs 60]
import { createHash } from 'node:crypto';
import { performance } from 'node:perf_hooks';
import { parseArgs } from 'node:util';

import { chooseOrdinaryPlan } from '../../../packages/chaos/dist/seaworthy/simulation/choose-plan.js';
import { simulate } from '../../../packages/chaos/dist/seaworthy/simulation/simulate.js';

const IDLE = { size: 5, spares: 0, faults: [], clients: 1, operationsPerSecond: 0.1 };
const IDLE_RUNS = 20;

const { values: flags } = parseArgs({ options: { runs: { type: 'string', default: '60' } } });
const runs = Number(flags.runs);
if (!Number.isSafeInteger(runs) || runs < 1)
  throw new RangeError(`--runs: expected 1 or more, got ${flags.runs}`);

const plans = [];
for (let seed = 1; plans.length < runs; seed++) {
  const plan = chooseOrdinaryPlan(seed, {});
  if (plan.size === 5) plans.push(plan);
}

const traces = createHash('sha256');
const verdicts = { valid: 0, unknown: 0, invalid: 0 };
let steps = 0;
const begin = performance.now();
const cpuBefore = process.cpuUsage();
for (const plan of plans) {
  const result = await simulate(plan);
  verdicts[result.verdict]++;
  steps += result.steps;
  traces.update(result.traceHash);
}
const { user, system } = process.cpuUsage(cpuBefore);
const seconds = (performance.now() - begin) / 1_000;

console.log(
  `${runs} runs in ${seconds.toFixed(1)} s: ${(runs / seconds).toFixed(2)}/s, ` +
    `${Math.round(steps / seconds).toLocaleString('en')} steps/s, ` +
    `${(runs / ((user + system) / 1e6)).toFixed(2)} per second of processor time`,
);
console.log(`${verdicts.valid} valid, ${verdicts.unknown} unknown, ${verdicts.invalid} invalid`);
console.log(`Traces: ${traces.digest('hex')}`);

const idleSince = performance.now();
for (let seed = 1; seed <= IDLE_RUNS; seed++) await simulate(chooseOrdinaryPlan(seed, IDLE));
const idleRate = (IDLE_RUNS * 1_000) / (performance.now() - idleSince);
console.log(`Without faults, and with a call in ten seconds: ${idleRate.toFixed(1)}/s`);
