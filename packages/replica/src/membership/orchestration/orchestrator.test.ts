import { describe, expect, it } from 'vitest';

import { surplusOf, whoIsMissing } from './orchestrator.ts';

describe('the members that were scaled away', () => {
  const members = ['kv-0', 'kv-1..k3f9x2ab', 'kv-2..k3f9x2ac', 'elsewhere'];
  const orchestrator = { manages: (name: string): boolean => name.startsWith('kv-') };

  it('are those that the orchestrator manages but no longer wants', () => {
    expect(surplusOf(members, ['kv-0', 'kv-1'], orchestrator)).toEqual(['kv-2..k3f9x2ac']);
  });

  it('are an empty list if the orchestrator wants no nodes at all', () => {
    expect(surplusOf(members, [], orchestrator)).toEqual([]);
  });
});

describe('a new cluster under an orchestrator', () => {
  it('is not formed while the list of wanted nodes is unknown or empty', async () => {
    expect(await whoIsMissing(() => Promise.reject(new Error('status 503')), ['kv-0'])).toMatch(/status 503/);
    expect(await whoIsMissing(() => Promise.resolve([]), ['kv-0'])).not.toBeNull();
    expect(await whoIsMissing(() => Promise.resolve(['kv-0']), ['kv-0'])).toBeNull();
  });
});
