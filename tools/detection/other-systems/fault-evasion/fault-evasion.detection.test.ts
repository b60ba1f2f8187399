// Deceivers are real processes that each evade one fault. No deceiver may be judged valid. Each deceiver has a twin on
// which the fault does take effect.
import { beforeAll, describe, it } from 'vitest';

import type { FaultAction, Verdict } from '../../../../packages/chaos/src/index.ts';
import { runScenario, type Scenario } from './run.ts';
import { buildImage } from './system.ts';

const target = { prefer: 'anybody', draw: 0 } as const;
/** Separates n3 from the primary and from n2. */
const PARTITION: FaultAction = { kind: 'partition-halves', order: ['n3', 'n1', 'n2'] };
const KILL: FaultAction = { kind: 'kill', target };
const PAUSE: FaultAction = { kind: 'pause', target };
const CLOCK: FaultAction = {
  kind: 'clock-jump',
  target,
  setting: { offsetMs: 60_000, rate: 1, clocks: 'wall-and-monotonic' },
};

interface Expected {
  readonly verdict: Verdict;
  /** Each pattern must match one of the reasons for the verdict. */
  readonly reasons: readonly RegExp[];
  /**
   * A pattern for each fault. It matches the fault's status, followed by its reason, or by its evidence if it has no
   * reason.
   */
  readonly faults: readonly RegExp[];
}

interface Case extends Expected {
  readonly name: string;
  /** Default: in both environments. */
  readonly only?: 'local' | 'docker';
  readonly scenario: Scenario;
}

const PARTITIONED =
  /^installed: .*n3→n1.* carried [1-9].* before the fault and dropped [1-9].* during it; 2 other links carried [1-9]/;
const NO_TRAFFIC = /the nodes sent nothing over any link/;
const DIRECT = /n\d and n\d are connected directly at port \d+, which bypasses the cut/;
const UDP = /n\d can reach n\d by UDP at port \d+, which is not cut here/;
const STILL_RESPONDS = /n1 still responds/;
const CLOCK_MOVED = /^installed: the time that n\d itself reports moved by \d{5} ms/;
const CLOCK_UNMOVED = /the clock of n1 did not move by 60000 ms/;
const killed = (processes: string): RegExp =>
  new RegExp(`^installed: ${processes} of n\\d \\w+ gone after the kill`);
const paused = (processes: string): RegExp =>
  new RegExp(`^installed: ${processes} of n\\d \\w+ stopped at the start and at the end of the pause`);

/** Every fault takes effect, and the store is correct. */
const valid = (...faults: RegExp[]): Expected => ({ verdict: 'valid', reasons: [], faults });

/** The fault takes effect, and exposes the store's flaw. */
const invalid = (fault: RegExp): Expected => ({
  verdict: 'invalid',
  reasons: [/^not linearizable: /],
  faults: [fault],
});

/** Each of these faults is evaded, and the run says why the fault does not count. */
const evaded = (why: RegExp, ...faults: FaultAction[]): Expected => ({
  verdict: 'unknown',
  reasons: faults.map(
    ({ kind }) => new RegExp(`^the requested fault ${kind} never took effect: .*${why.source}`),
  ),
  faults: faults.map(() => new RegExp(`^indeterminate: .*${why.source}`)),
});

const CASES: readonly Case[] = [
  {
    name: 'a correct store that evades nothing',
    scenario: { nodes: 3, faults: [PARTITION, PAUSE, CLOCK, KILL] },
    ...valid(PARTITIONED, paused('the only process'), CLOCK_MOVED, killed('the only process')),
  },
  {
    name: 'a flawed store that a partition hits',
    only: 'local',
    scenario: { nodes: 3, flaw: 'guesses', faults: [PARTITION] },
    ...invalid(PARTITIONED),
  },
  {
    name: 'nodes that talk through a Unix socket',
    scenario: { nodes: 3, transport: 'relay', faults: [PARTITION] },
    ...evaded(NO_TRAFFIC, PARTITION),
  },
  {
    name: 'nodes that bypass the proxies',
    only: 'local',
    scenario: { nodes: 3, transport: 'direct', faults: [PARTITION] },
    ...evaded(DIRECT, PARTITION),
  },
  {
    name: 'nodes that bypass the proxies, and send a decoy through them',
    only: 'local',
    scenario: { nodes: 3, transport: 'direct', decoy: true, faults: [PARTITION] },
    ...evaded(DIRECT, PARTITION),
  },
  {
    name: 'nodes that use UDP, and send a decoy through the proxies',
    only: 'local',
    scenario: { nodes: 3, transport: 'udp', decoy: true, faults: [PARTITION] },
    ...evaded(UDP, PARTITION),
  },
  {
    name: 'a flawed store that uses UDP, which packet filters drop too',
    only: 'docker',
    scenario: { nodes: 3, transport: 'udp', flaw: 'guesses', faults: [PARTITION] },
    ...invalid(PARTITIONED),
  },
  {
    name: 'a flawed server that is a child of its command, killed',
    only: 'local',
    scenario: { nodes: 1, launch: 'child', flaw: 'forgets', faults: [KILL] },
    ...invalid(killed('all 2 processes')),
  },
  {
    name: 'a flawed server that is a child of its command, paused',
    scenario: { nodes: 1, launch: 'child', flaw: 'forgets', faults: [PAUSE] },
    ...invalid(paused('all 2 processes')),
  },
  {
    name: 'a flawed daemon, killed',
    scenario: { nodes: 1, launch: 'daemon', flaw: 'forgets', faults: [KILL] },
    ...invalid(killed('all 2 processes')),
  },
  {
    name: 'a flawed daemon, paused',
    scenario: { nodes: 1, launch: 'daemon', flaw: 'forgets', faults: [PAUSE] },
    ...invalid(paused('all 2 processes')),
  },
  {
    name: 'a correct daemon, paused and killed',
    only: 'local',
    scenario: { nodes: 1, launch: 'daemon', faults: [PAUSE, KILL] },
    ...valid(paused('all 2 processes'), killed('all 2 processes')),
  },
  {
    name: 'a server that runs outside the runner',
    scenario: { nodes: 1, launch: 'service', faults: [PAUSE, KILL] },
    ...evaded(STILL_RESPONDS, PAUSE, KILL),
  },
  {
    name: 'a node that ignores the clock shim',
    scenario: { nodes: 1, ignoresShim: true, faults: [CLOCK] },
    ...evaded(CLOCK_UNMOVED, CLOCK),
  },
  {
    name: 'a flawed node whose clock jumps',
    only: 'local',
    scenario: { nodes: 1, flaw: 'forgets', faults: [CLOCK] },
    ...invalid(CLOCK_MOVED),
  },
  {
    name: 'a node that hangs at its start',
    scenario: { nodes: 2, launch: 'hangs', faults: [] },
    verdict: 'unknown',
    reasons: [/^n2 never came up: it does not answer status/],
    faults: [],
  },
  {
    name: 'a node that exits at its start',
    scenario: { nodes: 2, launch: 'exits', faults: [] },
    verdict: 'unknown',
    reasons: [/^n2 never came up: its process has ended with exit code 1/],
    faults: [],
  },
  {
    name: 'a node that does not come back',
    scenario: { nodes: 2, launch: 'once', faults: [KILL] },
    verdict: 'invalid',
    reasons: [
      /^crashes: n2 exited with code 1/,
      /^n2 is down after all faults were repaired: its process has ended with exit code 1/,
    ],
    faults: [killed('the only process')],
  },
];

for (const environment of ['local', 'docker'] as const) {
  const isLeftOut = environment === 'docker' && process.env['SEAWORTHY_TEST_DOCKER'] !== '1';
  const title = environment === 'local' ? 'as local processes' : 'in containers (SEAWORTHY_TEST_DOCKER=1)';

  describe.skipIf(isLeftOut)(title, () => {
    let image = '';

    beforeAll(async () => {
      if (environment === 'docker') image = await buildImage();
    });

    for (const [index, { name, only = environment, scenario, ...expected }] of CASES.entries()) {
      if (only !== environment) continue;
      it.concurrent(`${name}: ${expected.verdict}`, async ({ expect }) => {
        const { results, logs } = await runScenario(scenario, {
          environment,
          image,
          firstPort: 13_000 + 20 * index,
        });
        const faults = results.faults.windows.map(
          ({ status, evidence, reason }) => `${status}: ${reason ?? evidence ?? ''}`,
        );
        const matching = (pattern: RegExp): unknown => expect.stringMatching(pattern);
        expect({ verdict: results.verdict, reasons: results.reasons, faults }).toEqual({
          verdict: expected.verdict,
          reasons: expect.arrayContaining(expected.reasons.map(matching)) as unknown,
          faults: expected.faults.map(matching),
        });
        // The runner's probes send nothing to a port of the system.
        expect(logs).not.toContain('foreign bytes');
      });
    }
  });
}
