import { describe, expect, it } from 'vitest';

import { useVirtualTime } from '../../../../util/virtual-time/use-virtual-time.test.support.ts';
import { LEADER, one, play } from '../../testing/play.test.support.ts';
import { ScriptedEnvironment } from '../../testing/scripted-environment.test.support.ts';
import { ScriptedMembers } from '../../testing/scripted-members.test.support.ts';
import { canSpare } from './member-admin.ts';

useVirtualTime();

const namesOf = (admin: ScriptedMembers): string[] => admin.members.map(({ name }) => name).sort();
const ANYBODY = { prefer: 'anybody', draw: 0.3 } as const;

describe('a member fault', () => {
  it('adds a voter, and removes it again unless the plan keeps it', async () => {
    const admin = new ScriptedMembers();
    const { lines } = await play(admin, one({ kind: 'member-add', draw: 0.5, stays: false }));
    expect(admin.calls).toEqual(['add n6 by n3 n4', 'remove n6', 'release n6']);
    expect(lines[1]?.value).toMatchObject({
      kind: 'member-add',
      nodes: ['n6'],
      description: 'n6 joins through n3 and n4 and leaves again',
      status: 'installed',
      measured: { member: expect.stringMatching(/^n6\.\./) as string },
    });
    expect(namesOf(admin)).toEqual(['n1', 'n2', 'n3', 'n4', 'n5']);
    await play(admin, one({ kind: 'member-add', draw: 0, stays: true }));
    expect(namesOf(admin)).toEqual(['n1', 'n2', 'n3', 'n4', 'n5', 'n7']);
    expect(admin.nodes).toHaveLength(6);
  });

  it('removes the leader, and later adds an empty node with the same name', async () => {
    const admin = new ScriptedMembers();
    const { lines } = await play(admin, one({ kind: 'member-remove', target: LEADER }));
    expect(admin.calls).toEqual(['remove n3', 'add n3 by n1 n2']);
    expect(lines[1]?.value).toMatchObject({
      description: 'n3 removed from the cluster (the leader)',
      status: 'installed',
      measured: { exitCode: 0 },
    });
    expect(namesOf(admin)).toEqual(['n1', 'n2', 'n3', 'n4', 'n5']);
  });

  it('confirms a removal even if listing the members takes seconds', async () => {
    const admin = new ScriptedMembers();
    admin.listMs = () => (admin.calls.length === 0 ? 0 : 3000);
    const { lines } = await play(admin, one({ kind: 'member-remove', target: LEADER }));
    expect(lines[1]?.value).toMatchObject({ status: 'installed' });
  });

  it.each(['member-remove', 'member-replace'] as const)(
    'is indeterminate if the members could not be listed: %s',
    async (kind) => {
      const admin = new ScriptedMembers();
      admin.listMs = () => (admin.calls.some((call) => /^re(move|place)/.test(call)) ? 60_000 : 0);
      const { lines } = await play(admin, one({ kind, target: LEADER }));
      expect(lines[1]?.value).toMatchObject({
        status: 'indeterminate',
        reason: 'the members could not be listed: no answer within 8000 ms',
      });
    },
  );

  it('replaces a dead node with a new node', async () => {
    const admin = new ScriptedMembers();
    const { lines } = await play(admin, one({ kind: 'member-replace', target: ANYBODY }));
    expect(admin.calls).toEqual(['add n6 by nobody', 'replace n2 by n6', 'release n2']);
    expect(lines[1]?.value).toMatchObject({ nodes: ['n2', 'n6'], status: 'installed' });
    expect(namesOf(admin)).toEqual(['n1', 'n3', 'n4', 'n5', 'n6']);
    expect(admin.down.size).toBe(0);
  });

  it('completes an accepted change even if the run ends first', async () => {
    const admin = new ScriptedMembers();
    admin.isSlow = true;
    const end = new AbortController();
    const stop = (f: string): number => {
      if (f === 'start') end.abort();
      return 0;
    };
    const plan = one({ kind: 'member-replace', target: ANYBODY });
    await play(admin, plan, () => undefined, end, stop);
    expect(admin.nodes.map(({ id }) => id)).toEqual(['n1', 'n3', 'n4', 'n5', 'n6']);
  });

  it('empties a node, which rejoins with a new member id', async () => {
    const admin = new ScriptedMembers();
    const { lines } = await play(admin, one({ kind: 'member-empty', target: ANYBODY }));
    expect(lines[1]?.value).toMatchObject({
      description: 'n2 killed and wiped',
      status: 'installed',
      evidence: expect.stringMatching(
        /^all 7 files of n2 were deleted; the leader lists n2\.\.\d+ as an active voter/,
      ) as string,
      measured: { filesBefore: 7, filesAfter: 0, member: expect.stringMatching(/^n2\.\./) as string },
    });
  });

  it('does not claim to have emptied a node that still has data', async () => {
    const admin = new ScriptedMembers();
    admin.filesLeft = 1;
    const { lines } = await play(admin, one({ kind: 'member-empty', target: ANYBODY }));
    expect(lines[1]?.value).toMatchObject({
      status: 'indeterminate',
      reason: 'n2 did not lose its data',
      measured: { filesAfter: 1 },
    });
  });

  it.each(['member-remove', 'member-replace'] as const)(
    'is recorded as skipped and changes nothing if the cluster refuses it: %s',
    async (kind) => {
      const admin = new ScriptedMembers();
      admin.refusal = 'quorum_at_risk';
      const { lines } = await play(admin, one({ kind, target: ANYBODY }));
      expect(lines.map(({ f }) => f)).toEqual(['start', 'stop']);
      expect(lines[1]?.value).toMatchObject({
        status: 'skipped',
        reason: 'quorum_at_risk: it would cost the majority',
      });
      expect(namesOf(admin)).toEqual(['n1', 'n2', 'n3', 'n4', 'n5']);
      expect(admin.nodes.map(({ id }) => id)).toEqual(['n1', 'n2', 'n3', 'n4', 'n5']);
      expect([...admin.down].filter((node) => node !== 'n6')).toEqual([]);
    },
  );

  it('is skipped where a system cannot change its members', async () => {
    const { lines } = await play(new ScriptedEnvironment(), one({ kind: 'member-empty', target: ANYBODY }));
    expect(lines[0]?.value).toMatchObject({
      status: 'skipped',
      reason: 'the environment local cannot add or remove nodes',
    });
  });
});

describe('a member', () => {
  const voters = (...matches: readonly (number | null)[]) =>
    matches.map((match, number) => ({
      id: `n${number + 1}`,
      name: `n${number + 1}`,
      votes: true,
      leads: false,
      active: match !== null,
      match,
      last: 50,
    }));

  it('can be spared if the other up-to-date voters form a majority', () => {
    expect(canSpare(voters(50, 50, 50, 50, 50), 'n1', 50)).toBe(true);
    expect(canSpare(voters(50, 50, 50, 50, null), 'n1', 50)).toBe(true);
    expect(canSpare(voters(50, 50, 50, 49, null), 'n1', 50)).toBe(false);
    expect(canSpare(voters(50, 50, 50, 49, null), 'n5', 50)).toBe(true);
    expect(canSpare(voters(50, 50, 50), 'n1', 50)).toBe(true);
    expect(canSpare(voters(50, 50, null), 'n1', 50)).toBe(false);
    const learner = { ...voters(50)[0], id: 'n9', votes: false } as ReturnType<typeof voters>[number];
    expect(canSpare([...voters(50, 50, null), learner], 'n1', 50)).toBe(false);
  });
});
