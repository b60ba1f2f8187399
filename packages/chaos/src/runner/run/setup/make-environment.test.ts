import { mkdtemp, readdir, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';

import { describe, expect, it, onTestFinished, vi } from 'vitest';

import { policyOf } from '../../nemesis/interface/policy.ts';
import { ScriptedEnvironment } from '../../nemesis/testing/scripted-environment.test.support.ts';
import { outlineOf } from '../../test-file/outline.ts';
import { place } from '../../test-file/place.ts';
import { readRoles } from '../../test-file/roles.ts';
import { parseTest, type TestDefinition } from '../../test-file/test-definition.ts';
import { toExperiment } from '../../test-file/to-experiment.ts';
import { workloads } from '../../workloads/workloads.ts';
import { executeExperiment } from '../run-experiment.ts';
import type { Experiment } from './experiment.ts';
import { fitAccounts } from './fit-accounts.ts';
import { makeEnvironment } from './make-environment.ts';

type Fields = Partial<TestDefinition>;

const server = { ports: { http: 80 }, command: () => ['never-started'] };
const BASE: TestDefinition = {
  system: { name: 'db', ...server },
  client: () => ({ invoke: () => ({ type: 'fail' }) }),
  workload: 'set',
};
const APPLICATION: Fields = {
  system: { name: 'shop', roles: { api: server, db: server } },
  nodes: { api: 1, db: 1 },
  clientRoles: ['api'],
};
const ACCEPTED = 'accepted';

/** The message with which a test is refused before its environment is made, or `ACCEPTED`. */
async function answerTo(fields: Fields, name?: 'compose'): Promise<string> {
  try {
    const test = parseTest({ ...BASE, ...fields });
    const roles = readRoles(test);
    const outline = await outlineOf(undefined, place(test, roles).system, roles);
    const experiment: Experiment = {
      ...toExperiment({ ...BASE, ...fields }, fields.seed ?? 1),
      makeEnvironment: (_, checkOutline) => {
        if (outline !== undefined) checkOutline?.({ ...outline, name });
        throw new Error(ACCEPTED);
      },
    };
    const policy = policyOf(experiment.nemesis, experiment);
    await makeEnvironment(fitAccounts(experiment, policy), { nodes: [], runId: '', directory: '' }, policy);
  } catch (error) {
    return (error as Error).message;
  }
  return expect.unreachable();
}

describe('`done`', () => {
  const own = { name: 'own', generator: { f: 'order' }, checker: () => [] };
  const set = workloads.set();

  it.each<[string, Fields, string]>([
    ['a workload of its own', { workload: own }, "  done: 'acknowledged',"],
    ['a copy of `set` that keeps nothing of it', { workload: { ...set, ...own } }, "  done: 'acknowledged',"],
    [
      'the bank of an application',
      { ...APPLICATION, workload: workloads.bank({ accounts: 9 }) },
      "  workload: workloads.bank({ accounts: 9, done: 'acknowledged' }),",
    ],
    ['the queue of an application', { ...APPLICATION, workload: 'queue' }, 'workloads.queue({ done'],
    ['the logs of an application', { ...APPLICATION, workload: 'kafka' }, 'workloads.kafka({ done'],
    [
      'transactions of an application that may be stale',
      { ...APPLICATION, workload: 'list-append', isolation: 'serializable' },
      "workloads['list-append']({ isolation: 'serializable', done",
    ],
  ])('is demanded for %s', async (_, fields, line) => {
    expect(await answerTo(fields)).toContain(line);
  });

  it.each<[string, Fields]>([
    ['a workload that has it', { workload: { ...own, done: 'acknowledged' } }],
    ['`set` with another generator', { workload: { ...set, name: 'own', generator: { f: 'read' } } }],
    ['`set` with another checker', { workload: { ...set, checker: own.checker } }],
    ['the bank of a cluster', { workload: 'bank' }],
    [
      'a bank that has it',
      { ...APPLICATION, workload: workloads.bank({ done: 'acknowledged' }), isolation: 'serializable' },
    ],
    ['a bank without faults', { ...APPLICATION, workload: 'bank', nemesis: [] }],
    ['a counter', { ...APPLICATION, workload: 'counter' }],
    ['a register', { ...APPLICATION, workload: 'register' }],
    ['strictly serializable transactions', { ...APPLICATION, workload: 'list-append' }],
  ])('is not demanded for %s', async (_, fields) => {
    expect(await answerTo(fields)).toBe(ACCEPTED);
  });
});

describe('a named fault', () => {
  it.each<[string, Fields, 'compose'?]>([
    ['partition-one', { nodes: 1 }],
    ['partition', { nodes: 1 }],
    ['partition-leader', {}],
    ['membership', {}],
    ['dns-failure', {}],
    ['clock', {}, 'compose'],
  ])('is refused if the outline rules it out: %s', async (fault, fields, name = undefined) => {
    expect(await answerTo({ ...fields, nemesis: [fault, 'kill'] }, name)).toMatch(
      /^nemesis: cannot inject .*\n {2}nemesis: \['kill'\],$/s,
    );
  });

  it('is accepted as a group of which some kinds fit', async () => {
    expect(await answerTo({ nodes: 2, nemesis: ['partition'], timeLimit: 10 })).toBe(ACCEPTED);
  });

  it.each([false, true])('is refused with a time limit that holds it (thorough: %s)', async (thorough) => {
    const fields = { nemesis: ['kill', 'pause', 'partition-one', 'kill-all'], thorough };
    const timeLimit = Number(/timeLimit: (\d+),$/.exec(await answerTo({ ...fields, timeLimit: 5 }))?.[1]);
    for (let seed = 1; seed <= 10; seed++)
      expect(await answerTo({ ...fields, timeLimit, seed })).toBe(ACCEPTED);
  });

  it('is refused before the nodes start if the environment lacks it', async () => {
    const store = await mkdtemp(join(tmpdir(), 'seaworthy-refusal-'));
    onTestFinished(() => rm(store, { recursive: true }));
    const environment = new ScriptedEnvironment();
    const start = vi.spyOn(environment, 'start');
    const experiment = toExperiment({ ...BASE, nemesis: ['kill', 'latency'] }, 1);
    await expect(
      executeExperiment({ ...experiment, makeEnvironment: async () => environment }, { store }),
    ).rejects.toThrow('nemesis: cannot inject latency: ');
    expect(start).not.toHaveBeenCalled();
  });

  it('leaves no run behind if the outline rules it out', async () => {
    const store = await mkdtemp(join(tmpdir(), 'seaworthy-refusal-'));
    onTestFinished(() => rm(store, { recursive: true }));
    const experiment = toExperiment({ ...BASE, env: 'docker', nemesis: ['dns-failure'] }, 1);
    await expect(executeExperiment(experiment, { store })).rejects.toThrow('cannot inject dns-failure');
    expect((await readdir(store, { recursive: true })).filter((path) => /\d/.test(path))).toEqual([]);
  });
});

it.each<[string, number, Fields]>([
  ['only two accounts', 2, {}],
  ['many clients', 5, { concurrency: 50 }],
  ['a long run', 5, { timeLimit: '1h' }],
  ['a thorough run', 5, { thorough: true }],
  ['a thorough run at another level', 5, { thorough: true, isolation: 'serializable' }],
])('a bank with %s is refused only for accounts that the test has chosen', async (_, chosen, fields) => {
  const refusal = await answerTo({ ...fields, workload: workloads.bank({ accounts: chosen }) });
  const accounts = Number(/workloads\.bank\(\{ accounts: (\d+).* \}\),$/.exec(refusal)?.[1]);
  expect(await answerTo({ ...fields, workload: workloads.bank({ accounts }) })).toBe(ACCEPTED);
  expect(await answerTo({ ...fields, workload: 'bank' })).toBe(ACCEPTED);
});
