// Turns the table into the cases of one environment.
import assert from 'node:assert/strict';

import { until } from '@seaworthy/test-support';

import type { InjectedFault } from '../running-system.ts';
import type { Place } from './places.test.support.ts';
import type { Checks, Sense } from './senses.test.support.ts';
import type { Sensors } from './sensors.test.support.ts';
import { PAIRS, ROWS, type Row } from './table.test.support.ts';

export interface Case {
  /** Such as `latency is felt`. */
  readonly title: string;
  readonly faults: readonly string[];
  /** May leave faults in force if it fails. */
  readonly run: (sensors: Sensors) => Promise<void>;
}

export function casesOf(place: Place): Case[] {
  const isRefused = (name: string): boolean => rowOf(name).refusedIn?.includes(place) === true;
  const singles = Object.keys(ROWS).map((name): Case => ({
    title: `${name} is ${isRefused(name) ? 'refused' : 'felt'}`,
    faults: [name],
    run: (sensors) => (isRefused(name) ? expectRefused : expectFelt)(sensors, name),
  }));
  // A `-native` environment differs from its counterpart only in how it controls clocks, so only the clock faults are
  // tested.
  if (place.endsWith('-native')) return singles.filter(({ title }) => title.includes('clock'));
  const pairs = PAIRS.flatMap(([a, b, both]) =>
    (a === b
      ? [[a, b] as const]
      : ([
          [a, b],
          [b, a],
        ] as const)
    ).map(([first, second]): Case => ({
      title: `${second} joins and outlasts ${first}`,
      faults: [first, second],
      run: (sensors) => expectBoth(sensors, first, second, both),
    })),
  );
  return [...singles, ...pairs.filter(({ faults }) => !faults.some(isRefused))];
}

function rowOf(name: string): Row {
  return ROWS[name] ?? assert.fail(`${name} has no row`);
}

function inject({ system }: Sensors, name: string): Promise<InjectedFault> {
  const { fault = name, target } = rowOf(name);
  return system.inject(fault, target);
}

async function expectRefused(sensors: Sensors, name: string): Promise<void> {
  await assert.rejects(inject(sensors, name), { code: 'fault_unsupported', message: new RegExp(name) });
}

async function expectFelt(sensors: Sensors, name: string): Promise<void> {
  const checks = await prepare(sensors, rowOf(name).felt);
  const fault = await inject(sensors, name);
  await pass(checks, 'during');
  await fault.heal();
  await pass(checks, 'after');
}

async function expectBoth(sensors: Sensors, first: string, second: string, both: Sense): Promise<void> {
  const [together, alone] = [await prepare(sensors, [both]), await prepare(sensors, rowOf(second).felt)];
  const [earlier, later] = [await inject(sensors, first), await inject(sensors, second)];
  await pass(together, 'during');
  await earlier.heal();
  await pass(alone, 'during');
  await later.heal();
  await pass([...together, ...alone], 'after');
}

async function prepare(sensors: Sensors, senses: readonly Sense[]): Promise<Checks[]> {
  assert(senses.length > 0, 'the row does not say what is felt');
  const checks = await Promise.all(senses.map(async (sense) => await sense(sensors)));
  await pass(checks, 'before');
  return checks;
}

async function pass(checks: readonly Checks[], phase: keyof Checks): Promise<void> {
  for (const check of checks.flatMap((one) => one[phase] ?? []))
    await until(`what is felt ${phase} the fault`, check, {
      accept: () => true,
      retryOnError: true,
      timeoutMs: 30_000,
    });
}
