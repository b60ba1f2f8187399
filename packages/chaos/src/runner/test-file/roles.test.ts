import { describe, expect, it } from 'vitest';

import type { Environment } from '../environment/environment.ts';
import { shop, shopClient } from '../environment/testing/shop.test.support.ts';
import { faultsNamed } from '../nemesis/faults/index.ts';
import type { FaultContext } from '../nemesis/interface/fault.ts';
import { readRoles, withRoles } from './roles.ts';
import { parseTest, type TestDefinition } from './test-definition.ts';
import { toExperiment } from './to-experiment.ts';

const test: TestDefinition = {
  system: shop('use'),
  client: shopClient,
  workload: 'set',
  nodes: { db: 3, app: ['web'] },
  clientRoles: ['app'],
};

describe('roles', () => {
  it('determine the names of the nodes, whether they come from a test or from a flag', () => {
    for (const nodes of [test.nodes, 'db=3, app=web'])
      expect(toExperiment({ ...test, nodes } as TestDefinition, 1).nodes).toEqual([
        'db1',
        'db2',
        'db3',
        'web',
      ]);
  });

  it.each([
    [{ clientRoles: ['ap'] }, 'clientRoles: unknown role "ap"; the roles are db, app'],
    [
      { clientRoles: undefined },
      'clientRoles: expected the roles that clients connect to, chosen from db, app',
    ],
    [{ faultRoles: ['dbs'] }, 'faultRoles: unknown role "dbs"'],
    [{ faultRoles: [] }, 'expected the names of roles'],
    [{ nemesis: ['pause:cache'] }, 'nemesis: unknown role "cache"'],
    [{ nodes: { cache: 1, app: 1 } }, 'nodes: unknown role "cache"'],
    [{ nodes: 3 }, 'no node has the role app'],
    [{ nodes: 3, clientRoles: undefined }, 'nodes: expected them by role'],
    [{ nodes: { db: 0, app: 1 } }, 'each with a role'],
    [{ nodes: { db: 5, app: 5 } }, '1 to 9'],
    [{ nodes: { db: ['x'], app: ['x'] } }, 'different nodes'],
    [{ nodes: 'db=3,web' }, 'each with a role'],
    [{ clientService: 'tools' }, 'requires compose'],
  ])('are refused if they are misconfigured: %j', (fields, message) => {
    expect(() => toExperiment({ ...test, ...fields } as TestDefinition, 1)).toThrow(message);
  });

  it.each([
    ['kill-majority', undefined, 'a majority killed: db2, db1'],
    ['partition-halves', undefined, 'db2 separated from web, db1, db3'],
    ['partition-halves', ['app'], 'web separated from db1, db2, db3'],
    ['kill-all', ['db'], 'db1, db2, db3 killed at once'],
    ['power-loss:app', ['db'], 'web without power'],
  ])('determine the victims of %s if `faultRoles` is %j', async (name, faultRoles, description) => {
    const roles = readRoles(parseTest({ ...test, ...(faultRoles && { faultRoles }) }));
    const environment = withRoles(
      { nodes: roles.nodes.map((id) => ({ id })) } as unknown as Environment,
      roles,
    );
    const context = {
      environment,
      choose: async () => ({ node: 'web', note: '' }),
    } as unknown as FaultContext;
    expect(await faultsNamed([name])[0]?.prepare({ order: ['web', 'db2'] }, context)).toMatchObject({
      description,
    });
  });
});
