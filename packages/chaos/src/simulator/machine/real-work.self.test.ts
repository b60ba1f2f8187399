import type { BinaryStateMachine } from '@seaworthy/replica';
import { expect, it } from 'vitest';

import { simulate } from '../index.ts';

it('simulate() explains why a restore that never ends cannot be simulated', async () => {
  const stateMachine = (): BinaryStateMachine => ({
    apply: (entries) => entries.map(() => null),
    snapshot: () => Uint8Array.of(0),
    restore: () => new Promise(() => undefined),
  });
  const failure = simulate({ stateMachine, workload: ({ replica }) => replica().propose(Uint8Array.of(1)) });
  await expect(failure).rejects.toMatchObject({ property: 'state-machine' });
  await expect(failure).rejects.toThrow(/restore\(\) has not ended within 10 s of real time/);
});
