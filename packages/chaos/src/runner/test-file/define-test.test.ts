import { ManualPage } from '@seaworthy/test-support';
import { describe, expect, expectTypeOf, it } from 'vitest';

import { workloads } from '../workloads/workloads.ts';
import { nemesis } from '../nemesis/make-nemesis.ts';
import { defineTest } from './define-test.ts';
import type { TestDefinition } from './test-definition.ts';
import { toExperiment } from './to-experiment.ts';

const TEST = {
  system: { name: 'my store', ports: { sql: 5432 }, command: () => ['my-store'] },
  client: () => ({ invoke: () => ({ type: 'ok' }) }),
  workload: 'set',
} as const satisfies TestDefinition;

describe('a test', () => {
  it('needs only a system, a client and a workload', () => {
    expect(toExperiment(defineTest(TEST).definition, 7)).toMatchObject({
      name: 'my_store-set',
      nodes: ['n1', 'n2', 'n3'],
      seed: 7,
      timeLimitSeconds: 120,
      concurrency: 9,
      ratePerSecond: 100,
    });
  });

  it.each([
    [{}, 15],
    [{ nodes: 1 }, 5],
    [{ nodes: 7 }, 21],
    [{ nemesis: ['kill'] }, 9],
    [{ nemesis: nemesis({ except: ['clock'] }) }, 15],
    [{ workload: 'list-append' as const, nodes: 1 }, 8],
    [{ workload: 'list-append' as const, nodes: 1, nemesis: ['kill'] }, 3],
  ])('chooses the number of clients for the workload kv: %j (%i clients)', (fields, concurrency) => {
    const { definition } = defineTest(TEST).with({ workload: 'kv', ...fields });
    expect(toExperiment(definition, 7)).toMatchObject({ concurrency });
  });

  it('does not get a longer time limit by leaving out some default faults', () => {
    const { definition } = defineTest(TEST).with({ nodes: 1, nemesis: nemesis({ except: ['clock'] }) });
    expect(toExperiment(definition, 7)).toMatchObject({ timeLimitSeconds: 40 });
  });

  it('has a type in which `client` is always set', () => {
    expectTypeOf(defineTest(TEST).definition.client).not.toBeNullable();
  });

  it('can be copied with some fields changed', () => {
    const { definition } = defineTest(TEST).with({ nodes: ['a', 'b'], timeLimit: '6h', nemesis: ['kill'] });
    expect(toExperiment(definition, 0)).toMatchObject({
      nodes: ['a', 'b'],
      timeLimitSeconds: 21_600,
      nemesis: { names: ['kill'] },
    });
  });

  it('passes its isolation level to the workload, whose other settings are kept', () => {
    const generator = { f: 'read' };
    const workload = { ...workloads.bank({ accounts: 3, isolation: 'causal' }), generator };
    const { definition } = defineTest({ ...TEST, workload, isolation: 'strong-serializable' });
    expect(toExperiment(definition, 0).workload).toMatchObject({
      generator,
      isolation: 'strict-serializable',
      checker: { name: 'bank at strict-serializable' },
      options: { accounts: 3, isolation: 'strict-serializable' },
    });
  });

  it('is typed without annotations or casts', () => {
    const { definition } = defineTest({
      ...TEST,
      system: { name: 'x', ports: { sql: 5432 }, command: ({ ports, index }) => ['x', ports.sql, index] },
      nemesis: [
        {
          name: 'own',
          start: (state) => (state['host'] = state.endpoint.host),
          evidence: ({ node, host }) => `${node} at ${String(host)}`,
          stop: () => undefined,
        },
      ],
    });
    expect(toExperiment(definition, 0).nemesis?.names).toEqual(['own']);
  });

  it.each<[object, string]>([
    [{ timelimit: 5 }, 'unknown field "timelimit" (the nearest known one is "timeLimit")'],
    [{ workload: 'fenced-lock' }, 'fenced-lock needs ordered keys'],
    [{ system: undefined }, 'expected a system, or a compose file'],
    [{ system: { name: 'x', command: () => [] } }, 'system.ports: expected ports by name'],
    [{ system: { ...TEST.system, ports: { dns: '53/sctp' } } }, 'system.ports.dns: expected a port'],
    [{ client: {} }, 'test.client: expected a function, or the path of a program'],
    [{ client: './nowhere.py' }, 'nowhere.py'],
    [{ workload: 'sets' }, 'unknown workload "sets" (the nearest known one is "set")'],
    [{ nemesis: 'kill' }, 'test.nemesis: expected a list of faults'],
    [{ nemesis: ['kil'] }, 'the nearest known one is "kill"'],
    [{ nemesis: { names: [], run: () => undefined }, overlap: 2 }, 'overlap: requires a list of faults'],
    [{ nodes: ['a', 'a'] }, 'test.nodes: expected a whole number from 1 to 9, or as many different names'],
    [{ nodes: ['../a'] }, 'test.nodes'],
    [{ compose: 'compose.yml' }, 'with compose, expected the names of its services'],
    [{ env: 'local', ssh: { hosts: ['db1'] } }, 'expected one of ssh and env, found both'],
    [
      { isolation: 'serializable' },
      'isolation: requires one of the built-in workloads bank, list-append, rw-register,',
    ],
    [{ workload: 'bank', isolation: 'snapshot' }, 'test.isolation: expected one of read-uncommitted'],
    [{ workload: { ...workloads.bank(), checker: () => [] }, isolation: 'causal' }, 'isolation: requires'],
    [{ port: 80 }, 'port: requires compose'],
  ])('with %o is refused where it is defined', (fields, message) => {
    const refusal = { code: 'bad_arguments', message: expect.stringContaining(message) as unknown };
    expect(() => defineTest({ ...TEST, ...fields })).toThrow(expect.objectContaining(refusal));
  });

  it('has all its fields documented in the manual', () => {
    const fields: Record<keyof TestDefinition, true> = {
      name: true,
      system: true,
      client: true,
      workload: true,
      nemesis: true,
      nodes: true,
      clientRoles: true,
      faultRoles: true,
      clientService: true,
      compose: true,

      port: true,
      allowOutside: true,
      setUpServices: true,
      ssh: true,
      env: true,
      timeLimit: true,
      interval: true,
      overlap: true,
      thorough: true,
      rate: true,
      rollback: true,
      concurrency: true,
      seed: true,
      keys: true,
      minOperations: true,
      diskSize: true,
      operationTimeoutMs: true,
      startTimeoutMs: true,
      callTimeoutMs: true,
      isolation: true,
      waive: true,
      strict: true,
      tolerates: true,
      availability: true,
      maelstrom: true,
    };
    const listed = ManualPage.read('reference/chaos-test-file.md').section('Fields').names();
    expect(listed).toEqual(Object.keys(fields).sort());
  });
});
