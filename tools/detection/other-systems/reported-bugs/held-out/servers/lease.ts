import { Journal } from './journal.ts';
import { LEASE_MS } from './types.ts';
import type { Methods, Operation, Outcome, Settings } from './types.ts';

type Change = { key: string; owner: string | null };

export function lease(settings: Settings): Methods {
  const { bug } = settings;
  const journal = new Journal<Change>(settings);
  const locks = new Map<string, { owner: string; expiresAt: number }>();
  const now = (): number => (bug === 'lease-wall-clock-expiry' ? Date.now() : performance.now());

  function apply({ key, owner }: Change): void {
    if (owner === null) locks.delete(key);
    else locks.set(key, { owner, expiresAt: now() + LEASE_MS });
  }

  function store(change: Change): void {
    apply(change);
    journal.append(change);
    journal.compactIfLong(() =>
      [...locks].filter(([, { expiresAt }]) => expiresAt > now()).map(([key, { owner }]) => ({ key, owner })),
    );
  }

  function decide({ f, key, value }: Operation): Outcome {
    const owner = value as string;
    const lock = locks.get(key);
    if (f === 'acquire') {
      const granted = !lock || lock.owner === owner || lock.expiresAt <= now();
      if (granted) store({ key, owner });
      return { type: 'ok', value: granted };
    }
    if (lock?.owner !== owner && bug !== 'lease-release-ignores-owner')
      return { type: 'fail', error: 'not the owner' };
    store({ key, owner: null });
    return { type: 'ok' };
  }

  async function invoke(op: Operation): Promise<Outcome> {
    const outcome = decide(op);
    await journal.durable();
    return outcome;
  }

  // The downtime is unknown, so every recovered lock gets a full lease again.
  journal.replay(apply);
  if (bug === 'lease-table-empty-after-restart') locks.clear();
  return { invoke };
}
