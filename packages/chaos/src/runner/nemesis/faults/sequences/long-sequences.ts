// The sequences that have goals of their own. They take longer than the quick ones, and so come after the first pass.
import { ChaosError } from '../../../../errors.ts';
import { settleAll } from '../../../environment/controls/network/settle-all.ts';
import type { Fault } from '../../interface/fault.ts';
import { lacking } from '../../interface/lacking.ts';
import { clockTargetsOf } from '../clock/clock-coverage.ts';
import { CLOCK_FAULT, CLOCK_JUMP_MS } from '../clock/clock-fault.ts';
import { disksOf } from '../disk/disks-of.ts';
import { restartIfExited } from '../disk/node-state.ts';
import { isolate } from '../network/grudge.ts';
import { sequenceFault } from './sequence-fault.ts';
import type { SequenceSteps } from './sequence-steps.ts';
import { MAX_DELAY_MS, WORK_MS } from './sequences.ts';

/** etcd keeps 5,000 entries for a follower that is behind. */
export const LONG_LAG_WRITES = 6000;
/**
 * Enough writes to cause a snapshot in a system that is configured to take snapshots often, but few enough to leave
 * time for many crashes.
 */
const SHORT_LAG_WRITES = 500;
/**
 * The wait for writes is abandoned after a period with fewer writes than this, since the workload or the system is then
 * limiting the rate.
 */
const LEAST_PROGRESS = { writes: 250, ms: 10_000 };

/**
 * A node misses so many writes that it needs a snapshot. It crashes either while it replaces a file, or after it has
 * served requests from the data that it received. Afterwards, the majority depends on that node.
 */
export const sequenceCatchUp: Fault = sequenceFault({
  name: 'sequence-catch-up',
  description: 'a node falls far behind, and crashes while it catches up',
  optionalSteps: ['crash-points'],
  leastRounds: 3,
  timeoutMs: 600_000,
  effects: ['causes-lag', 'cuts-links', 'restarts'],
  reach: 'majority',
  minNodes: 3,
  facilities: ['disk'],
  unsupported: (environment) => lacking(environment, 'partition', 'kill'),
  async play(steps, rounds) {
    let writes = LONG_LAG_WRITES;
    for (const { draw, delayMs } of rounds) {
      // Sometimes choose the leader, because a deposed leader also has entries that the snapshot must replace.
      const node = (steps.elects && draw < 1 / 3 ? undefined : steps.followers(draw)[0]) ?? steps.leader;
      // For a long lag, the node is killed instead of cut off. After a long cut, TCP may wait for many seconds before
      // it sends again.
      const isDown = writes === LONG_LAG_WRITES;
      await (isDown ? steps.kill(node) : steps.isolate([node]));
      await steps.awaitLeader([node]);
      await awaitLag(steps, node, writes);
      if (isDown) {
        await steps.isolate([node]);
        await start(steps, node);
      }
      if (delayMs > 400 || !(await hasDisks(steps))) {
        await steps.isolate([]);
        await steps.wait(delayMs > 400 ? 5 * delayMs : 300 * draw + delayMs);
      } else await settleAll([steps.stopAt(node, 'replacement'), steps.isolate([])]);
      await steps.restart(node);
      await steps.awaitLeader();
      await steps.wait(WORK_MS);
      const absent = [steps.leader, ...steps.followers(draw)]
        .filter((one) => one !== node)
        .slice(0, steps.minority);
      await steps.isolate(absent);
      await steps.awaitLeader(absent);
      await steps.wait(WORK_MS);
      await steps.recover();
      writes = SHORT_LAG_WRITES;
    }
  },
});

async function awaitLag(steps: SequenceSteps, node: string, writes: number): Promise<void> {
  const { run, signal } = steps.context;
  if (run === undefined) return;
  const { service } = run.view;
  const before = service.takenWrites;
  const wait = async (): Promise<void> => {
    for (let seen = -Infinity; service.takenWrites - seen >= LEAST_PROGRESS.writes;) {
      seen = service.takenWrites;
      if (await run.until(() => service.takenWrites - before >= writes, LEAST_PROGRESS.ms, 'more writes'))
        return;
    }
  };
  // The rate is not raised for a system with background work, because its workers would need many minutes to clear such
  // a backlog.
  await ((run.work === undefined ? run.clients.raiseRateDuring?.(wait) : undefined) ?? wait());
  signal.throwIfAborted();
  const missed = service.takenWrites - before;
  steps.measured['missedWrites'] = Math.max(missed, steps.measured['missedWrites'] ?? 0);
  steps.note(`${node} has missed ${missed} writes`);
}

/** How long a read gets to reach the socket of a paused node, and then to be answered. */
const WAKING_MS = { delivery: 100, answer: 500 };

/**
 * A replaced leader resumes with a read waiting in its socket. It is also cut off, so no message can tell it about its
 * successor, and it may handle the read before its overdue timers. The read is sent only after the successor has
 * acknowledged a write, because until then the old value would be a correct answer.
 */
export const sequenceStaleLeader: Fault = sequenceFault({
  name: 'sequence-stale-leader',
  description: 'the leader paused and cut off, and asked to read as it resumes',
  leastRounds: 3,
  extraMs: 0,
  effects: ['wakes-stale-leader', 'cuts-links', 'pauses'],
  reach: 'minority',
  minNodes: 3,
  unsupported: (environment) => lacking(environment, 'partition', 'pause'),
  async play(steps, rounds) {
    const clients = steps.context.run?.clients;
    const depose = async (read: (() => void) | undefined): Promise<void> => {
      const { leader } = steps;
      await steps.isolate([leader]);
      await steps.pause(leader, async () => {
        await steps.awaitLeader([leader]);
        await steps.awaitWrite();
        read?.();
        steps.note(read === undefined ? `no client has a read for ${leader}` : `a read sent to ${leader}`);
        await steps.wait(WAKING_MS.delivery);
      });
      await steps.wait(WAKING_MS.answer);
    };
    for (const _ of rounds) {
      await (clients?.reserveRead?.(steps.leader, depose) ?? depose(undefined));
      await steps.recover();
      await steps.wait(WORK_MS);
      await steps.awaitLeader();
    }
  },
});

/**
 * Each election needs the vote of every running node. In every second round, one of these nodes has just been
 * reconnected, with a shorter log and perhaps a higher term than the others.
 */
export const sequenceBareMajority: Fault = sequenceFault({
  name: 'sequence-bare-majority',
  description: 'a minority stays down, and the others lose their leader',
  optionalSteps: ['restarts'],
  leastRounds: 2,
  effects: ['leaves-bare-majority', 'cuts-links', 'restarts'],
  reach: 'majority',
  minNodes: 3,
  unsupported: (environment) => lacking(environment, 'partition', 'kill'),
  async play(steps, rounds) {
    const isolateUntilTimeout = async (node: string): Promise<void> => {
      await steps.isolate([node]);
      await steps.wait(Math.min(3 * steps.electionTimeoutMs, 4 * MAX_DELAY_MS));
    };
    for (const { draw, delayMs } of rounds) {
      const [stale = '', ...rest] = steps.followers(draw);
      const down = (steps.elects && draw < 1 / 2 ? [steps.leader, ...rest] : rest).slice(0, steps.minority);
      if (delayMs > 0) await isolateUntilTimeout(stale);
      for (const node of down) await steps.kill(node);
      for (const depose of [isolateUntilTimeout, (node: string) => steps.restart(node), undefined]) {
        await steps.recover();
        await steps.awaitLeader(down);
        if (steps.isStuck) return;
        await depose?.(steps.leader);
      }
      for (const node of down) await start(steps, node);
      await steps.wait(WORK_MS);
      await steps.awaitLeader();
    }
  },
});

/**
 * Pauses the leader until its followers campaign. The clients wait meanwhile, so that all logs are current. There are
 * two variants. In the first, the candidates cannot reach each other, and their vote requests arrive at a voter whose
 * disk is slow. In the second, all disks and messages are so slow that elections overlap.
 */
export const sequenceSlowElections: Fault = sequenceFault({
  name: 'sequence-slow-elections',
  description: 'rival candidates, slow disks and late messages',
  optionalSteps: ['delays', 'slow-disks'],
  leastRounds: 3,
  effects: ['slows-elections', 'cuts-links', 'pauses'],
  reach: 'majority',
  minNodes: 3,
  facilities: ['disk'],
  unsupported: (environment) => lacking(environment, 'partition', 'pause'),
  async play(steps, rounds) {
    const timeoutMs = Math.min(steps.electionTimeoutMs, MAX_DELAY_MS);
    const slowsDisks = steps.has('slow-disks') && (await hasDisks(steps));
    let count = 0;
    for (const { draw } of rounds) {
      const isLate = ++count % 3 === 0;
      const [leader, followers] = [steps.leader, steps.followers(draw)];
      const slow = !slowsDisks ? [] : isLate ? steps.nodes : [leader];
      const cycle = { frozenMs: Math.ceil(timeoutMs / 5), thawedMs: 10 };
      const slowDown = async (node: string): Promise<void> => {
        await disksOf(steps.context).freeze(node, cycle);
        steps.note(`the disk of ${node} stalls for ${cycle.frozenMs} ms at a time`);
      };
      try {
        await steps.holdClients(async () => {
          if (isLate) await steps.delayLinks(((0.3 + draw / 2) * timeoutMs) / steps.electionTimeoutMs);
          else await separate(steps, followers);
          await settleAll(slow.map(slowDown));
          await steps.pause(leader, () => steps.wait((1 + 1.2 * draw) * steps.electionTimeoutMs));
          if (isLate) await steps.wait(2 * timeoutMs);
        });
        await steps.wait(isLate ? 3 * timeoutMs : timeoutMs / 2);
      } finally {
        await settleAll(slow.map((node) => disksOf(steps.context).thaw(node)));
      }
      await steps.endDelay();
      await settleAll(slow.map((node) => restartIfExited(steps.context, node)));
      await steps.wait(WORK_MS);
      await steps.recover();
      await steps.awaitLeader();
    }
  },
});

async function separate(steps: SequenceSteps, nodes: readonly string[]): Promise<void> {
  const half = nodes.slice(0, nodes.length >> 1);
  await steps.cut(isolate(nodes, half));
  steps.note(`${half.join(', ')} cut off from ${nodes.slice(half.length).join(', ')}`);
}

/**
 * Restarts nodes with a wall clock that is behind or ahead, so that they compare their stored data with a wrong time.
 * It hits the leader first, and then every node.
 */
export const sequenceClockRestarts: Fault = sequenceFault({
  name: 'sequence-clock-restarts',
  description: 'nodes restart with a wrong wall clock',
  leastRounds: 4,
  effects: ['restarts-with-skew', 'restarts', 'moves-clocks'],
  reach: 'majority',
  facilities: ['clock'],
  unsupported: async (environment) =>
    lacking(environment, 'kill') ?? (await CLOCK_FAULT.unsupported(environment)),
  async play(steps, rounds) {
    let count = 0;
    for (const { draw } of rounds) {
      const offsetMs = count % 2 === 0 ? -CLOCK_JUMP_MS : CLOCK_JUMP_MS;
      for (const node of [...(count++ % 4 < 2 ? [] : steps.followers(draw)), steps.leader]) {
        if (!clockTargetsOf(steps.context.environment).includes(node)) continue;
        await steps.setClock(node, offsetMs);
        await steps.restart(node);
        await assertSkewed(steps, node, offsetMs);
        await steps.awaitLeader();
        await steps.awaitWrite();
      }
      await steps.wait(2 * WORK_MS);
    }
  },
});

/** The sequence counts only if a new process reads the wrong time. */
async function assertSkewed({ context }: SequenceSteps, node: string, offsetMs: number): Promise<void> {
  const { wallOffsetMs } = await context.environment.readClock(node);
  if (Math.abs(wallOffsetMs - offsetMs) > CLOCK_JUMP_MS / 2)
    throw new ChaosError('fault_unsupported', `the clock of ${node} did not stay wrong through its restart`);
}

async function start(steps: SequenceSteps, node: string): Promise<void> {
  steps.note(`${node} started`);
  await steps.start(node);
}

async function hasDisks({ context: { environment } }: SequenceSteps): Promise<boolean> {
  return environment.disks !== undefined && (await environment.disks.unavailable('device')) === undefined;
}
