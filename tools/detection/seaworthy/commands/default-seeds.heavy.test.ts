import { KvStateMachine, type Settings } from '@seaworthy/kv-server';
import { DEFAULT_SETTINGS } from '@seaworthy/kv-server/internal';
import { describe, expect, it, onTestFinished, vi } from 'vitest';

import { choosePlan } from '../../../../packages/chaos/src/seaworthy/simulation/choose-plan.ts';
import { simulate } from '../../../../packages/chaos/src/seaworthy/simulation/simulate.ts';
import { DEFAULTS } from '../../../../packages/chaos/src/util/defaults.ts';
import { appliedIn } from './applied-commands.ts';
import { commandsOfMachine, settingsOfMachine } from './machine-sources.ts';

const PLANS = Array.from({ length: DEFAULTS.sim.seeds }, (_, position) => choosePlan(position + 1));

/** For each limit, part of the message with which the state machine refuses a command that exceeds the limit. */
const REFUSALS: Readonly<Record<string, RegExp>> = {
  'the size of a value': /^the value/,
  'the quota for keys and values': /^the keys and values would have more/,
  'the quota with overhead': /^keys, values and leases would take more/,
  'the keys of a transaction': /compares or deletes more than/,
  'the keys of a lease': /keys already/,
  leases: /leases already/,
  'users, roles or tokens': /^there are \d+ already/,
  alarms: /alarms are active already/,
  'the answers of a session': /answers .* that its client did not acknowledge/,
  'the end of a session': /expired session/,
  history: /is compacted/,
};

describe('the default seeds of the simulator', { timeout: 400_000 }, () => {
  it('change every setting of the store', () => {
    const given = PLANS.flatMap(({ limits, accessLoad }): Partial<Settings>[] => [
      limits ?? {},
      ...(accessLoad?.settings ?? []),
    ]);
    const isChanged = (name: keyof Settings): boolean =>
      given.some((settings) => settings[name] !== undefined && settings[name] !== DEFAULT_SETTINGS[name]);
    expect(settingsOfMachine().filter((name) => !isChanged(name as keyof Settings))).toEqual([]);
  });

  it('exercise every command and every limit of the state machine', async () => {
    const missing = new Set([...commandsOfMachine(), ...Object.keys(REFUSALS)]);
    const { apply } = KvStateMachine.prototype;
    const spy = vi.spyOn(KvStateMachine.prototype, 'apply');
    onTestFinished(() => spy.mockRestore());
    spy.mockImplementation(function (this: KvStateMachine, entries) {
      const results = apply.call(this, entries);
      for (const [position, replies] of results.entries())
        for (const name of appliedIn(entries[position]?.data as Uint8Array, replies)) missing.delete(name);
      for (const reply of results.flat())
        for (const [limit, message] of Object.entries(REFUSALS))
          if (!reply.ok && message.test(reply.refusal.message)) missing.delete(limit);
      return results;
    });
    // The first few plans normally suffice, so further plans run only while a command or limit is still missing.
    for (const plan of PLANS.filter(({ accessLoad }) => accessLoad !== undefined)) {
      const { verdict, violation } = await simulate(plan);
      expect({ seed: plan.seed, verdict, violation }).toEqual({
        seed: plan.seed,
        verdict: 'valid',
        violation: null,
      });
      spy.mockClear();
      if (missing.size === 0) break;
    }
    expect([...missing]).toEqual([]);
  });
});
