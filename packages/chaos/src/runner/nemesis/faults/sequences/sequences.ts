// Many bugs in consensus and in recovery appear only if a second fault strikes while the system is recovering from the
// first. The sequences in this file create such situations.
import { hasStatus } from '../../../environment/ask-status.ts';
import type { CrashPoint } from '../../../environment/controls/disk/disks.ts';
import { settleAll } from '../../../environment/controls/network/settle-all.ts';
import type { Fault } from '../../interface/fault.ts';
import { lacking } from '../../interface/lacking.ts';
import { whyClockIsFixed } from '../clock/clock-coverage.ts';
import { CLOCK_FAULT } from '../clock/clock-fault.ts';
import { POWER_CUT } from '../disk/power-cut.ts';
import { latency } from '../network/latency.ts';
import { sequenceFault, type Round } from './sequence-fault.ts';
import type { SequenceSteps } from './sequence-steps.ts';

/** How long the clients get to write, and to make the reads that would reveal lost data. */
export const WORK_MS = 700;
/**
 * When the power losses are repeated, only one round in this many does more than crash a node, which leaves time for
 * many crashes.
 */
const CRASHES_PER_ROUND = 5;
/**
 * The crash at a `write` is a kill, which keeps the half-done change. The crashes at the other points are power losses,
 * which undo it.
 */
const CRASH_POINTS: readonly CrashPoint[] = ['append', 'write', 'stall'];
/** A longer delay would only break the connections. */
export const MAX_DELAY_MS = 3000;

/**
 * Leaves each leader with entries that no other node has, and reconnects it while its successor is cut off. The leaders
 * come in groups of three. The first keeps working until all clients are free, and so is left with many such entries.
 * The second is cut off at its first acknowledged write while the clients wait, so that its predecessor's log is still
 * the longer one. The third is cut off with writes in flight, or before its first write.
 */
export const sequenceLeaders: Fault = sequenceFault({
  name: 'sequence-leaders',
  description: 'each new leader cut off as it appears',
  leastRounds: 5,
  optionalSteps: ['delays', 'one-way-cuts'],
  extraMs: 10_000,
  repeatMs: 7000,
  effects: ['cuts-links'],
  reach: 'minority',
  minNodes: 3,
  unsupported: (environment) => lacking(environment, 'partition'),
  async play(steps, rounds) {
    let absent: string[] = [];
    /** How many leaders were cut off since the cluster was last whole. */
    let deposed = 0;
    await steps.delayLinks();
    for (const { draw } of rounds) {
      const awaitsWrite = deposed < 2 || (deposed === 2 && draw > 1 / 4);
      const lacksWrite = awaitsWrite && !(await steps.awaitWrite());
      // A leader that accepts no write may be stuck permanently, and replacing it would hide that.
      if (deposed === 3 || (deposed === 2 && lacksWrite)) {
        deposed = 0;
        absent = [];
        await steps.recover();
        if (steps.isStuck) return;
        await steps.wait(WORK_MS);
        await steps.awaitLeader();
      }
      const holdsClients = deposed === 1;
      await steps.withholdEntries(absent, holdsClients);
      deposed++;
      absent = [...absent, steps.leader].slice(-steps.minority);
      await steps.isolate(absent);
      await steps.awaitLeader(absent);
    }
  },
});

/**
 * Leaves a majority in which the only node with the latest writes has just restarted. In every second round, the node
 * that falls behind is the leader. It can then learn the latest term only from the restarted node.
 */
export const sequenceLagging: Fault = sequenceFault({
  name: 'sequence-lagging',
  description: 'a node falls behind, another restarts, and the leader is cut off',
  optionalSteps: ['delays', 'restarts'],
  leastRounds: 2,
  repeatMs: 5000,
  effects: ['cuts-links', 'restarts'],
  reach: 'majority',
  minNodes: 3,
  unsupported: (environment) => lacking(environment, 'partition', 'kill'),
  async play(steps, rounds) {
    let leaderLags = false;
    await steps.delayLinks();
    for (const round of rounds) {
      // The leader is cut off while it may still be waiting for the lagging node, or be about to continue without it.
      await restartWhileOthersLag(steps, round, { leaderLags, lagMs: 100 + round.delayMs / 2 });
      leaderLags = !leaderLags;
    }
  },
});

async function restartWhileOthersLag(
  steps: SequenceSteps,
  { draw }: Round,
  { losesPower, leaderLags, lagMs }: { losesPower?: boolean; leaderLags?: boolean; lagMs: number },
): Promise<void> {
  const lagging = [...(leaderLags ? [steps.leader] : []), ...steps.followers(draw)].slice(0, steps.minority);
  await steps.isolate(lagging);
  if (leaderLags) await steps.awaitLeader(lagging);
  // A deposed leader should be reconnected before it steps down on its own.
  await (leaderLags ? steps.awaitWrite() : steps.wait(lagMs));
  const others = [steps.leader, ...steps.followers(draw)].filter((node) => !lagging.includes(node));
  // The successor of a deposed leader has learned its term in a different way than the voters have, so some rounds
  // restart the successor, and others a voter.
  const [restarted = '', ...rest] = leaderLags && draw < 0.5 ? others : others.toReversed();
  const ahead = rest.slice(-steps.minority);
  if (losesPower) await steps.stopAt(restarted, 'write');
  await steps.isolate([...lagging, ...ahead]);
  await steps.restart(restarted, losesPower);
  await steps.isolate(ahead);
  await steps.awaitLeader(ahead);
  await steps.wait(WORK_MS);
}

/**
 * Restarts a node so quickly that its peers do not notice its absence. The node must recover from the state that its
 * previous recovery left behind.
 */
export const sequenceRestarts: Fault = sequenceFault({
  name: 'sequence-restarts',
  description: 'the leader and other nodes restarted at once, again and again',
  repeatMs: 6000,
  effects: ['restarts'],
  reach: 'majority',
  unsupported: (environment) => lacking(environment, 'kill'),
  async play(steps, rounds) {
    for (const { draw, delayMs } of rounds) {
      await steps.restart(steps.leader);
      await steps.awaitLeader();
      await steps.wait(delayMs);
      await steps.restart(steps.followers(draw)[0] ?? steps.leader);
      await steps.wait(delayMs);
    }
  },
});

/**
 * Crashes nodes in the middle of their writes. Files are inconsistent for only about a millisecond at a time, so a
 * crash at a random moment would hardly ever hit such a state.
 */
export const sequencePowerLosses: Fault = sequenceFault({
  name: 'sequence-power-losses',
  description: 'nodes crash or lose power in the middle of their writes, and restart at once',
  optionalSteps: ['cuts', 'power-losses', 'crash-points'],
  effects: ['restarts', 'loses-unsynced-data'],
  reach: 'majority',
  extraMs: 13_000,
  repeatMs: 10_000,
  facilities: ['disk'],
  unsupported: (environment) => POWER_CUT.unsupported?.(environment),
  async play(steps, rounds, isRepeat) {
    // The repetition begins with a different crash point, because the first play may have had time for only one crash.
    let crashCount = Number(isRepeat);
    for (const round of rounds) {
      const point = CRASH_POINTS[crashCount++ % CRASH_POINTS.length] as CrashPoint;
      const isShort = isRepeat && (crashCount - 1) % CRASHES_PER_ROUND !== 0;
      const victim =
        (isShort && round.draw > 2 / 3 ? steps.followers(round.draw)[0] : undefined) ?? steps.leader;
      await steps.stopAt(victim, point);
      await steps.restart(victim, point !== 'write');
      await steps.awaitLeader();
      if (isShort) continue;
      const former = steps.leader;
      if (steps.canIsolateMinority)
        await restartWhileOthersLag(steps, round, { losesPower: true, lagMs: WORK_MS + round.delayMs });
      // The former leader is reconnected now, and may get a snapshot.
      const victims = [...new Set([former, steps.leader, ...steps.followers(round.draw)])].slice(0, 2);
      const crashes = victims.map(async (node) => {
        if (await steps.stopAt(node, 'replacement')) await steps.restart(node, true);
      });
      await settleAll([...crashes, ...(steps.canIsolateMinority ? [steps.isolate([])] : [])]);
      await steps.awaitLeader();
    }
  },
});

/**
 * Creates the case in which a node has acted on a request, but its peer never learns of it. The leader alternately
 * loses the messages that it receives (for long enough to give up on its followers) and the messages that it sends.
 */
export const sequenceMessages: Fault = sequenceFault({
  name: 'sequence-messages',
  description: 'the messages to or from the leader are lost, and it restarts',
  optionalSteps: ['restarts', 'delays', 'one-way-cuts'],
  leastRounds: 2,
  repeatMs: 6000,
  effects: ['cuts-links', 'restarts'],
  reach: 'majority',
  minNodes: 2,
  unsupported: (environment) => lacking(environment, 'one-way-partition', 'kill'),
  async play(steps, rounds) {
    await steps.delayLinks(0.025);
    let isInbound = true;
    for (const { delayMs } of rounds) {
      await steps.wait(WORK_MS);
      await steps.cutOneWay(steps.leader, isInbound ? 'deaf' : 'mute');
      await steps.wait(isInbound ? 1000 + delayMs : 400);
      await steps.restart(steps.leader);
      await steps.isolate([]);
      await steps.awaitLeader();
      isInbound = !isInbound;
    }
  },
});

/**
 * A leader resumes with requests waiting in its sockets, and has not noticed that it was replaced. After a long pause
 * its own timers would tell it, so it is resumed early: as soon as its successor is elected or, in every second round,
 * as soon as the successor has accepted a write.
 */
export const sequencePauses: Fault = sequenceFault({
  name: 'sequence-pauses',
  description: 'each new leader paused until it is replaced',
  leastRounds: 3,
  effects: ['pauses'],
  reach: 'minority',
  minNodes: 3,
  extraMs: 3000,
  repeatMs: 4000,
  unsupported: (environment) => lacking(environment, 'pause'),
  async play(steps, rounds) {
    for (const { delayMs } of rounds) {
      const { leader } = steps;
      await steps.pause(leader, async () => {
        await steps.awaitLeader([leader]);
        if (delayMs > 0) await steps.awaitWrite();
      });
      await steps.awaitWrite();
      await steps.wait(200);
    }
  },
});

/**
 * Cuts off the leader and sets its wall clock back. A leader that times its lease by the wall clock then still trusts
 * the lease long after it was replaced.
 */
export const sequenceClock: Fault = sequenceFault({
  name: 'sequence-clock',
  description: 'the leader cut off while its wall clock goes back',
  optionalSteps: ['clock-jumps'],
  leastRounds: 2,
  effects: ['cuts-links', 'moves-clocks'],
  reach: 'minority',
  minNodes: 3,
  extraMs: 0,
  facilities: ['clock'],
  unsupported: async (environment) =>
    (environment.system.leadership ?? 'elected') !== 'elected'
      ? `${environment.system.name} elects no leader that the runner knows of`
      : (lacking(environment, 'partition') ??
        (await CLOCK_FAULT.unsupported(environment)) ??
        // Any node that has a status may become the leader.
        environment.nodes
          .filter((node) => hasStatus(environment.system, node))
          .flatMap(({ id }) => whyClockIsFixed(environment, id) ?? [])[0]),
  async play(steps, rounds) {
    let offsetMs = 0;
    for (const { delayMs } of rounds) {
      const absent = [steps.leader];
      offsetMs -= 30_000;
      // Isolate the leader before the clock jumps, because the jump would not prolong a lease that is renewed
      // afterwards.
      await steps.isolate(absent);
      await steps.setClock(steps.leader, offsetMs);
      await steps.awaitLeader(absent);
      await steps.wait(2 * WORK_MS + delayMs);
    }
  },
});

/**
 * At this clock rate, a leader that should step down after one election timeout without a majority keeps its role for
 * ten timeouts.
 */
const SLOW_RATE = 0.1;

/**
 * Slows the leader's clock, so that the leader is replaced long before its own timers tell it so. It must not answer
 * reads in the meantime. The leader is cut off together with the largest possible minority, so that some followers
 * still answer it.
 */
export const sequenceSlowClock: Fault = sequenceFault({
  name: 'sequence-slow-clock',
  description: 'the leader cut off with a minority, whose clocks run slowly',
  leastRounds: 2,
  effects: ['cuts-links', 'moves-clocks'],
  reach: 'minority',
  minNodes: 3,
  extraMs: 3000,
  facilities: ['clock'],
  unsupported: async (environment) =>
    (await sequenceClock.unsupported?.(environment)) ?? lacking(environment, 'clock-monotonic'),
  async play(steps, rounds) {
    for (const { draw } of rounds) {
      const minority = [steps.leader, ...steps.followers(draw)].slice(0, steps.minority);
      // Take both steps at the same time, because either step alone would soon end the leadership.
      await settleAll([steps.setClockRate(minority, SLOW_RATE), steps.separate(minority)]);
      await steps.awaitLeader(minority);
      await steps.awaitWrite();
      await steps.wait(2 * WORK_MS);
      await steps.resetClocks();
      await steps.recover();
    }
  },
});

/**
 * A node gives up on a request, sends another, and then receives the answer to the first. In a system with elections,
 * the delay is about one election timeout, and the clients wait at first, since only a candidate with a current log
 * gets a vote. In other systems the delay is shorter, because the timeouts of requests are shorter too.
 */
export const sequenceDelays: Fault = sequenceFault({
  name: 'sequence-delays',
  description: 'messages to one node after another arrive too late',
  leastRounds: 2,
  effects: ['degrades-links'],
  reach: 'minority',
  minNodes: 3,
  extraMs: 6000,
  repeatMs: 3000,
  unsupported: (environment) => latency().unsupported?.(environment),
  async play(steps, rounds) {
    for (const { draw } of rounds) {
      const share = steps.elects ? 0.8 + draw : 0.2 + 0.2 * draw;
      const delayMs = Math.min(Math.round(share * steps.electionTimeoutMs), MAX_DELAY_MS);
      const node = (steps.elects ? steps.followers(draw)[0] : undefined) ?? steps.leader;
      await steps.holdClients(async () => {
        await steps.delayInbound(node, delayMs);
        if (steps.elects) await steps.wait(0.7 * delayMs);
      });
      await steps.wait(Math.max(1.3 * delayMs + 300, 2 * WORK_MS));
      await steps.endDelay();
      await steps.awaitLeader();
      await steps.awaitWrite();
    }
  },
});
