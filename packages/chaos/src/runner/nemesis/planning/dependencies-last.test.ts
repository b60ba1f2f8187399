import { describe, expect, it } from 'vitest';

import type { Application } from '../../history/application.ts';
import { FAULTS } from '../faults/index.ts';
import type { ScheduledFault } from '../interface/fault-plan.ts';
import type { Target } from '../interface/fault.ts';
import { withDependenciesLast } from './dependencies-last.ts';

function shopOn(nodes: readonly string[]): Application {
  return {
    services: [
      { name: 'worker', nodes: ['worker1', 'worker2', 'worker3'], hasClients: true },
      { name: 'db', nodes, hasClients: false, hasLeader: nodes.length > 1 },
    ],
    dependencies: [{ from: 'worker', to: 'db', isDeclared: true, isSeen: true }],
  };
}

/**
 * Plans a kill of the database followed by a fault of this kind with the same target, and returns the order in which
 * they are played.
 */
function orderWith(kind: string, application: Application, target: Target): string[] {
  const planned = ['kill', kind].map((name, at): ScheduledFault => {
    const action = { kind: name, target };
    return { id: `f${at + 1}`, startMs: 2000 * at, stopMs: 2000 * at + 1000, action };
  });
  const faults = FAULTS.map(({ fault }) => fault);
  return withDependenciesLast(planned, application, faults).map(({ action }) => action.kind);
}

describe('with a single database', () => {
  it.each(['kill-all', 'power-loss-all', 'rolling-restart', 'kill-majority', 'kill-minority'])(
    '%s restarts workers, so it comes before the faults of the database',
    (kind) => {
      const target: Target = { prefer: 'anybody', draw: 0, node: 'db' };
      expect(orderWith(kind, shopOn(['db']), target)).toEqual([kind, 'kill']);
    },
  );
});

describe('with a cluster of databases', () => {
  const shop = shopOn(['db1', 'db2', 'db3']);
  const leader: Target = { prefer: 'leader', draw: 0 };

  it.each(['kill-all', 'power-loss-all', 'rolling-restart'])(
    '%s comes before the faults of the databases',
    (kind) => {
      expect(orderWith(kind, shop, leader)).toEqual([kind, 'kill']);
    },
  );

  it('a kill of a majority of the databases is not moved ahead of their other faults', () => {
    expect(orderWith('kill-majority', shop, leader)).toEqual(['kill', 'kill-majority']);
  });
});

it('withDependenciesLast restarts each service after the services that need it', () => {
  const names = ['db', 'pool', 'queue', 'mail', 'worker'];
  const needs = (from: string, to: string) => ({ from, to, isDeclared: true, isSeen: true });
  const application = {
    services: names.map((name) => ({ name, nodes: [name], hasClients: name === 'worker' })),
    dependencies: [needs('worker', 'queue'), needs('queue', 'pool'), needs('pool', 'db')],
  };
  const planned = names.map((node, at): ScheduledFault => {
    const action = { kind: 'kill', target: { prefer: 'anybody', draw: 0, node } };
    return { id: node, startMs: 2000 * at, stopMs: 2000 * at + 1000, action, goal: node };
  });
  const faults = FAULTS.map(({ fault }) => fault);
  expect(withDependenciesLast(planned, application, faults).map(({ goal }) => goal)).toEqual(
    names.toReversed(),
  );
});
