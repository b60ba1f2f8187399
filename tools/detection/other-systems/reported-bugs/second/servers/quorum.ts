import { registers } from './paxos.ts';
import { ok, unknown } from './types.ts';
import type { Json, Methods, Operation, Outcome, Settings } from './types.ts';

/** A store without a leader, in which any node coordinates an operation with a majority. */
export function quorum(settings: Settings): Methods {
  const store = registers(settings);

  async function invoke({ f, key, value }: Operation): Promise<Outcome> {
    const result = await store.change<Json>(key, (current) => {
      if (f === 'read') return undefined;
      if (f === 'write') return value;
      const [expected, next] = value as [Json, Json];
      return current === expected ? next : undefined;
    });
    if (!result) return unknown('no majority answered in time');
    if (f === 'write') return ok();
    return ok(f === 'read' ? result.value : result.changed);
  }

  return { ...store.methods, invoke };
}
