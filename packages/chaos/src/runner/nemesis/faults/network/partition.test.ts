import { describe, expect, it } from 'vitest';

import {
  untilInVirtualTime,
  useVirtualTime,
} from '../../../../util/virtual-time/use-virtual-time.test.support.ts';
import type { PlannedFault } from '../../planned-faults.ts';
import type { FaultRecord } from '../../../history/event.ts';
import { contextOf, LEADER, one, play } from '../../testing/play.test.support.ts';
import { addressOf, ScriptedEnvironment } from '../../testing/scripted-environment.test.support.ts';
import { PARTITION } from './partition.ts';

useVirtualTime();

const ISOLATE_LEADER = one({ kind: 'partition-leader', target: LEADER });
/** A plan for three nodes that separates n1 from n2 and from the leader, n3. */
const ISOLATE_N1 = one({ kind: 'partition-halves', order: ['n1', 'n2', 'n3'] });
const DIRECT = { from: 'n1', to: 'n3', protocol: 'tcp', port: 7000 } as const;
const STAR: ScriptedEnvironment['sends'] = ({ from, to }) => from === 'n3' || to === 'n3';

function cluster(changes: Partial<ScriptedEnvironment> = {}): ScriptedEnvironment {
  return Object.assign(new ScriptedEnvironment(), { nodes: ['n1', 'n2', 'n3'].map(addressOf) }, changes);
}

/** The record with which the fault `f1` ends. */
async function outcome(
  environment: ScriptedEnvironment,
  plan: readonly PlannedFault[],
): Promise<FaultRecord> {
  const { lines } = await play(environment, plan);
  const stops = lines.filter(({ f }) => f === 'stop').map(({ value }) => value as FaultRecord);
  return stops.find(({ id }) => id === 'f1') as FaultRecord;
}

const indeterminate = (reason: RegExp): Partial<FaultRecord> => ({
  status: 'indeterminate',
  reason: expect.stringMatching(reason) as string,
});

describe('a partition is confirmed', () => {
  it('when its links drop traffic while the other links keep working', async () => {
    expect(await outcome(cluster({ sends: STAR }), ISOLATE_N1)).toMatchObject({
      status: 'installed',
      evidence:
        'n1→n3, n3→n1 carried 2.0 kB before the fault and dropped 2.0 kB during it; 2 other links carried 2.0 kB',
      measured: { hitLinks: 2, bytesBefore: 2000, bytesLost: 2000, flowingLinks: 2, bytesElsewhere: 2000 },
    });
  });

  it('by probes in an environment that does not count traffic', async () => {
    const environment = Object.assign(cluster(), { witness: undefined });
    expect(await outcome(environment, ISOLATE_N1)).toMatchObject({
      status: 'installed',
      evidence: expect.stringMatching(/^probes did not pass from n1→n2.*does not count/) as string,
    });
  });

  it('when no other link is in use, as in a star that is cut at its hub', async () => {
    expect(await outcome(cluster({ sends: STAR }), ISOLATE_LEADER)).toMatchObject({
      status: 'installed',
      evidence: expect.stringContaining('no other link carried traffic') as string,
    });
  });

  it('when it cuts one direction, and the other direction falls silent as a result', async () => {
    const environment = cluster({ nodes: ['n2', 'n3'].map(addressOf) });
    environment.sends = ({ from }) => from === 'n3' || environment.links.length === 0;
    const mute = one({ kind: 'partition-one-way', target: LEADER, way: 'mute' });
    expect(await outcome(environment, mute)).toMatchObject({ status: 'installed' });
  });

  it('when the other links fall silent because a node was killed meanwhile', async () => {
    const kill = { id: 'f2', startMs: 2000, stopMs: 5000, action: { kind: 'kill', target: LEADER } } as const;
    expect(await outcome(cluster(), [...ISOLATE_N1, kill])).toMatchObject({ status: 'installed' });
  });

  it('when it dropped traffic only before another fault reset the counters', async () => {
    const environment = cluster();
    let isIdle = false;
    environment.sends = ({ from, to }) => !isIdle || (from !== 'n1' && to !== 'n1');
    const cut = environment.cut.bind(environment);
    environment.cut = (links) => {
      isIdle ||= environment.links.length > 0;
      return cut(links);
    };
    const kill = { id: 'f2', startMs: 2000, stopMs: 3000, action: { kind: 'kill', target: LEADER } } as const;
    expect(await outcome(environment, [...ISOLATE_N1, kill])).toMatchObject({ status: 'installed' });
  });

  it('when a primary that never fails over is proved to be cut off', async () => {
    const environment = cluster({ feels: false, sends: STAR, bypasses: async () => [] });
    expect(await outcome(environment, ISOLATE_LEADER)).toMatchObject({
      status: 'installed',
      measured: { keepsRole: true },
    });
  });
});

describe('a partition is indeterminate, whatever the probes say,', () => {
  it('when the nodes send nothing over any link', async () => {
    expect(await outcome(cluster({ sends: () => false }), ISOLATE_N1)).toMatchObject({
      ...indeterminate(/communicate in another way/),
      measured: { blockedLinks: 4, goesPast: true },
    });
  });

  it('when it separates nodes that never communicate', async () => {
    const ring = one({ kind: 'partition-majorities-ring', order: ['n1', 'n3', 'n2'] });
    expect(await outcome(cluster({ sends: STAR }), ring)).toMatchObject(
      indeterminate(/never used n1→n2, n2→n1/),
    );
  });

  it.each([
    ['its links are idle during the fault', (isCut: boolean) => !isCut, /links were idle/],
    ['its links carried nothing before', (isCut: boolean) => isCut, /nothing before/],
  ])('when %s', async (_, sends, reason) => {
    const environment = cluster();
    environment.sends = ({ from, to }) =>
      (from !== 'n1' && to !== 'n1') || sends(environment.links.length > 0);
    expect(await outcome(environment, ISOLATE_N1)).toMatchObject(indeterminate(reason));
  });

  it('when the intact links fall silent too', async () => {
    const environment = cluster();
    environment.sends = ({ from }) => from === 'n1' || environment.links.length === 0;
    expect(await outcome(environment, ISOLATE_N1)).toMatchObject(indeterminate(/intact links either/));
  });

  it('when it cuts off a node that is down', async () => {
    const environment = cluster();
    environment.down.add('n1');
    expect(await outcome(environment, ISOLATE_N1)).toMatchObject(indeterminate(/was down/));
  });

  it.each(['n1', 'n2'])('when %s has a direct connection that bypasses the runner', async (from) => {
    const environment = cluster({ bypasses: async () => [{ ...DIRECT, from }] });
    expect(await outcome(environment, ISOLATE_N1)).toMatchObject({
      ...indeterminate(/connected directly at port 7000/),
      measured: { bypassed: true },
    });
  });

  it('when a bypass was seen during an earlier partition', async () => {
    const found = [[DIRECT]];
    const environment = cluster({ bypasses: async () => found.shift() ?? [] });
    await outcome(environment, ISOLATE_N1);
    expect(await outcome(environment, ISOLATE_N1)).toMatchObject(indeterminate(/connected directly/));
  });

  it('when the environment cannot look for a bypass', async () => {
    const environment = cluster({ bypasses: async () => undefined });
    expect(await outcome(environment, ISOLATE_N1)).toMatchObject(
      indeterminate(/cannot be ruled out.*containers/),
    );
  });

  it('when one search for a bypass fails', async () => {
    let searches = 0;
    const bypasses = async (): Promise<[]> =>
      searches++ === 0 ? Promise.reject(new Error('no access')) : [];
    expect(await outcome(cluster({ bypasses }), ISOLATE_N1)).toMatchObject(
      indeterminate(/ruled out: no access/),
    );
  });

  it('when a bypass is open only in the middle of the fault', async () => {
    const found = [[], [DIRECT]];
    const environment = cluster({ bypasses: async () => found.shift() ?? [] });
    const state = { nodes: ['n1'], description: '', links: [{ from: 'n1', to: 'n3' }] };
    await PARTITION.start(state, contextOf(environment, 'n1'));
    await untilInVirtualTime('a second search', async () => found.length === 0);
    expect(await PARTITION.evidence(state, contextOf(environment, 'n1'))).toMatchObject(
      indeterminate(/directly/),
    );
  });

  it('when the environment counts no traffic, and its probes cannot tell', async () => {
    const environment = Object.assign(cluster({ probe: async () => undefined }), { witness: undefined });
    expect(await outcome(environment, ISOLATE_N1)).toMatchObject(indeterminate(/`witness`/));
  });

  it('when the environment counts no traffic, and the isolated leader keeps its role', async () => {
    const environment = Object.assign(cluster({ feels: false }), { witness: undefined });
    expect(await outcome(environment, ISOLATE_LEADER)).toMatchObject(indeterminate(/still the leader/));
  });

  it('when the isolated leader keeps its role, and one of its active links dropped nothing', async () => {
    const environment = cluster({ feels: false, bypasses: async () => [] });
    environment.sends = (link) =>
      STAR(link) && (environment.links.length === 0 || ![link.from, link.to].includes('n1'));
    expect(await outcome(environment, ISOLATE_LEADER)).toMatchObject(indeterminate(/still the leader/));
  });

  it('when the other nodes still follow the isolated leader in a system with elections', async () => {
    const environment = cluster({ feels: false, bypasses: async () => [] });
    const { system } = environment;
    environment.system = {
      ...system,
      status: async (clientUrl, signal) => ({ ...(await system.status(clientUrl, signal)), leader: 'n3' }),
    };
    expect(await outcome(environment, ISOLATE_LEADER)).toMatchObject({
      ...indeterminate(/report term 0/),
      measured: { leadsAsBefore: true },
    });
  });
});
