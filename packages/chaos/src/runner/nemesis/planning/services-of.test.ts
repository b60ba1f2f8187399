import { expect, it } from 'vitest';

import type { Environment, Link, NodeAddress } from '../../environment/environment.ts';
import type { SystemUnderTest } from '../../environment/system.ts';
import { describeApplication } from '../../history/application.ts';
import { addressOf, ScriptedEnvironment } from '../testing/scripted-environment.test.support.ts';
import { findApplication, servicesOf } from './services-of.ts';

const NO_LEADER = { leadership: 'none', hasStatus: false } as const;

/** Clients connect to the first role. */
function environmentOf(
  counts: Record<string, number>,
  system: Partial<SystemUnderTest>,
): ScriptedEnvironment {
  const environment = new ScriptedEnvironment();
  environment.system = { ...environment.system, ...system };
  environment.nodes = Object.entries(counts).flatMap(([role, count], at) =>
    Array.from({ length: count }, (_, number): NodeAddress => {
      return { ...addressOf(`${role}${number + 1}`), role, hasClients: at === 0, ports: { first: 1 } };
    }),
  );
  return environment;
}

it.each<[Record<string, number>, Partial<SystemUnderTest>, string[] | undefined]>([
  [{ db: 3 }, NO_LEADER, undefined],
  [{ sentinel: 3, redis: 3 }, { rolesWithoutStatus: ['sentinel'] }, undefined],
  [{ primary: 1, standby: 2 }, {}, undefined],
  [{ proxy: 1, primary: 1, standby: 2 }, { rolesWithoutStatus: ['proxy'] }, ['primary+standby', 'proxy']],
  [{ api: 2, db: 1 }, NO_LEADER, ['api', 'db']],
])('servicesOf groups nodes into services (nodes: %j, system: %j, services: %j)', (counts, system, names) => {
  expect(servicesOf(environmentOf(counts, system))?.map(({ name }) => name)).toEqual(names);
});

it.each<[Link[], string]>([
  [[], 'queue needs worker (inferred from traffic); mailer needs no other service'],
  [
    [{ from: 'worker1', to: 'queue1' }],
    'worker needs queue (inferred from traffic); mailer needs no other service',
  ],
])('given the open connections %j, findApplication concludes that %s', async (callers, description) => {
  const environment = environmentOf({ queue: 1, worker: 1, mailer: 1 }, NO_LEADER);
  environment.sends = ({ from, to }) => ![from, to].includes('mailer1');
  const linkRules = { callers: async () => callers };
  const application = await findApplication(
    Object.assign(environment, { linkRules }) as unknown as Environment,
  );
  expect(application && describeApplication(application)).toBe(description);
});
