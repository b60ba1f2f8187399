import { afterAll, afterEach, beforeAll, describe, expect, it } from 'vitest';

import { HAS_NAMESPACES } from '../environment/controls/network/echo-cluster.test.support.ts';
import { shop } from '../environment/testing/shop.test.support.ts';
import type { FaultTarget } from './aim-fault.ts';
import { startSystem } from './start-system.ts';
import type { RunningSystem } from './running-system.ts';

describe.runIf(HAS_NAMESPACES)('a system in an ordinary test', () => {
  let system: RunningSystem;
  const ask = (node: string, withinMs = 30_000): Promise<unknown> =>
    fetch(`${system.node(node).url}/read/x`, { signal: AbortSignal.timeout(withinMs) }).then(
      ({ status }) => status,
      () => 'no answer',
    );

  beforeAll(async () => {
    system = await startSystem({ system: shop('use'), nodes: { db: 1, app: 2 } });
  });
  afterEach(() => system.heal());
  afterAll(() => system.stop());

  it('has only the named links cut, and lets each cut be healed separately', async () => {
    const first = await system.inject('partition', { between: ['app1', 'db'] });
    expect([await ask('app1', 300), await ask('app2')]).toEqual(['no answer', 200]);
    await system.inject('partition', { from: 'db', to: 'app2' });
    await first.heal();
    expect([await ask('app1'), await ask('app2', 300)]).toEqual([200, 'no answer']);
  });

  it.each(['kill', 'graceful-stop'])('answers as soon as a %s is healed', async (fault) => {
    await system.inject(fault, 'db');
    expect(await ask('app1')).toBe(502);
    await expect(system.inject('pause', 'db')).rejects.toMatchObject({ code: 'fault_refused' });
    await system.heal();
    expect(await ask('app1')).toBe(200);
  });

  it.each<[string, FaultTarget | undefined, string]>([
    ['kil', 'db', 'bad_arguments'],
    ['kill', 'dv', 'bad_arguments'],
    ['kill', undefined, 'bad_arguments'],
    ['network', 'db', 'bad_arguments'],
    ['kill-all', 'db', 'bad_arguments'],
    ['kill', { between: ['app', 'db'] }, 'bad_arguments'],
    ['partition', { from: 'db', to: 'db' }, 'bad_arguments'],
    ['power-loss', 'db', 'fault_unsupported'],
  ])('refuses %s on %j, and changes nothing', async (fault, target, code) => {
    await expect(system.inject(fault, target)).rejects.toMatchObject({ code });
    expect(await ask('app1')).toBe(200);
  });
});
