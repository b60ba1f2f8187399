// For each built-in fault: what the nodes must observe, and which environments must refuse the fault.
import type { ClockSetting } from '../../environment/environment.ts';
import { clockDrift } from '../../nemesis/faults/clock/clock-drift.ts';
import { clockJump } from '../../nemesis/faults/clock/clock-jump.ts';
import { diskSlow } from '../../nemesis/faults/disk/disk-slow.ts';
import * as faults from '../../nemesis/faults/factories.ts';
import { clientLatency, clientPartition } from '../../nemesis/faults/network/client-links.ts';
import type { RoundPlan, Strike } from '../../nemesis/faults/random/draw-round.ts';
import { randomRound } from '../../nemesis/faults/random/random-round.ts';
import type { Fault } from '../../nemesis/interface/fault.ts';
import type { FaultTarget } from '../aim-fault.ts';
import { PLACES, type Place } from './places.test.support.ts';
import * as feel from './senses.test.support.ts';

// A changed copy of a built-in fault counts as a user's definition, which cannot have these fields.
const { extraMs: _extraMs, traitsOf: _traitsOf, finishSteps: _finishSteps, ...roundDefinition } = randomRound;

export interface Row {
  /** Default: the fault that has the row's name. */
  readonly fault?: Fault;
  readonly target?: FaultTarget;
  readonly felt: readonly feel.Sense[];
  readonly refusedIn?: readonly Place[];
}

const only = (...places: Place[]): Place[] => PLACES.filter((place) => !places.includes(place));
const planned = (fault: Fault, plan: object): Fault => ({
  ...fault,
  plan: (context) => ({ ...fault.plan(context), ...plan }),
});
const wall = (offsetMs: number, rate: number): { setting: ClockSetting } => ({
  setting: { offsetMs, rate, clocks: 'wall' },
});

const NODE = { target: 'n2' };
const SHAPE = { ...NODE, refusedIn: ['proxies'] } as const;
const NO_STDIO = { refusedIn: ['stdio'] } as const;
const CLOCK = { refusedIn: ['compose', 'stdio'] } as const;
/** The sensors do not form a cluster, so they have no members to change. */
const MEMBERS = { ...NODE, felt: [], refusedIn: PLACES };
const N2_ALONE = feel.cuts(/^n1>n2 n2>n1 n2>n3 n3>n2$/);
const VICTIM = { files: /victim$/, nodes: 'all' } as const;

const strikeAt = (draw: number, lengthMs: number): Strike[] => [
  { afterMs: 100, lengthMs, target: { prefer: 'anybody', draw } },
];
const PAUSED_AND_KILLED: RoundPlan = {
  target: { prefer: 'anybody', draw: 0 },
  reach: 'majority',
  strikes: { pause: strikeAt(0, 60_000), kill: strikeAt(0.5, 200) },
};

export const ROWS: Readonly<Record<string, Row>> = {
  'partition-one': { ...NODE, felt: [N2_ALONE] },
  'partition-halves': { felt: [feel.cuts(4)] },
  'partition-leader': { ...NO_STDIO, felt: [feel.cuts(4)] },
  'partition-majorities-ring': { felt: [feel.cuts(2)] },
  'partition-bridge': { felt: [feel.cuts(2)] },
  'partition-one-way': { ...NODE, felt: [feel.cuts(/^(n1>n2 n3>n2|n2>n1 n2>n3)$/)] },
  'partition-flapping': { ...NODE, felt: [N2_ALONE, feel.cuts(0), N2_ALONE] },
  latency: { ...SHAPE, fault: faults.latency({ ms: feel.DELAY_MS }), felt: [feel.delay(feel.DELAY_MS)] },
  jitter: { ...SHAPE, felt: [feel.reordering] },
  loss: { ...SHAPE, fault: faults.loss({ probability: 0.5 }), felt: [feel.losses()] },
  narrow: {
    ...NODE,
    refusedIn: ['proxies', 'stdio'],
    fault: faults.narrow({ bitsPerSecond: feel.BITS_PER_SECOND }),
    felt: [feel.throttling()],
  },
  duplicate: { ...NODE, refusedIn: only('stdio'), felt: [feel.copies] },
  'connection-reset': { ...NODE, ...NO_STDIO, felt: [feel.calls('ECONNRESET')] },
  'dns-failure': { ...NODE, refusedIn: only('compose'), felt: [feel.unknownNames] },
  'new-address': { ...NODE, refusedIn: only('compose'), felt: [feel.newAddresses, feel.restarts(1)] },
  // These are copies of the two faults, because `inject` would replace the originals with plain network faults.
  'client-partition': {
    ...NODE,
    ...NO_STDIO,
    fault: { ...clientPartition },
    felt: [feel.silence(1), feel.restarts(0)],
  },
  'client-latency': {
    ...NODE,
    ...NO_STDIO,
    fault: planned(clientLatency, { delayMs: 500 }),
    felt: [feel.slowness('boot', 1000)],
  },
  kill: { ...NODE, felt: [feel.silence(1), feel.restarts(1)] },
  vanish: { ...NODE, refusedIn: ['proxies', 'stdio'], felt: [feel.calls('silence'), feel.restarts(1)] },
  'kill-minority': { felt: [feel.silence(1), feel.restarts(1)] },
  'kill-majority': { felt: [feel.silence(2), feel.restarts(2)] },
  'kill-all': { felt: [feel.silence(3), feel.restarts(3)] },
  pause: { ...NODE, felt: [feel.silence(1), feel.restarts(0)] },
  'pause-minority': { felt: [feel.silence(1), feel.restarts(0)] },
  'pause-majority': { felt: [feel.silence(2), feel.restarts(0)] },
  'graceful-stop': { ...NODE, felt: [feel.silence(1), feel.restarts(1, true)] },
  'rolling-restart': { felt: [feel.restarts(3, true)] },
  'clock-jump': { ...NODE, ...CLOCK, fault: planned(clockJump, wall(feel.JUMP_MS, 1)), felt: [feel.jump] },
  'clock-drift': {
    ...NODE,
    refusedIn: [...CLOCK.refusedIn, 'docker-native'],
    fault: planned(clockDrift, wall(0, 3)),
    felt: [feel.skew('wallMs', 1000)],
  },
  'clock-shift': {
    ...NODE,
    refusedIn: [...CLOCK.refusedIn, 'docker', 'docker-native'],
    felt: [feel.skew('monotonicMs', 59_000)],
  },
  'cpu-starve': { ...NODE, ...NO_STDIO, felt: [feel.starvation] },
  'power-loss': { ...NODE, ...NO_STDIO, felt: [feel.restarts(1), feel.lostWrites(1)] },
  'power-loss-minority': { ...NO_STDIO, felt: [feel.restarts(1), feel.lostWrites(1)] },
  'power-loss-majority': { ...NO_STDIO, felt: [feel.restarts(2), feel.lostWrites(2)] },
  'power-loss-all': { ...NO_STDIO, felt: [feel.restarts(3), feel.lostWrites(3)] },
  'disk-full': { ...NODE, ...NO_STDIO, felt: [feel.writes('ENOSPC')] },
  'disk-freeze': { ...NODE, ...NO_STDIO, felt: [feel.writes('silence')] },
  'disk-slow': {
    ...NODE,
    ...NO_STDIO,
    fault: planned(diskSlow, { cycle: { frozenMs: 500, thawedMs: 20 } }),
    felt: [feel.slowness('write', 400, { name: 'slow', bytes: 1 })],
  },
  'bit-flip': {
    ...NODE,
    ...NO_STDIO,
    fault: faults.bitFlip(VICTIM),
    felt: [feel.damage((lost, changed) => lost === 0 && changed === 1)],
  },
  truncate: {
    ...NODE,
    ...NO_STDIO,
    fault: faults.truncate(VICTIM),
    felt: [feel.damage((lost, changed) => lost > 0 && changed === 0)],
  },
  'member-add': MEMBERS,
  'member-remove': MEMBERS,
  'member-replace': MEMBERS,
  'member-empty': MEMBERS,
  // Four links, or five while the next leader cannot send. Without elections, a step may be shorter than a probe.
  'sequence-leaders': { felt: [feel.cuts(/^(\S+ ){3,4}\S+$/)] },
  'sequence-lagging': { felt: [feel.cuts(4), feel.restarts('some')] },
  'sequence-restarts': { felt: [feel.restarts('some')] },
  'sequence-power-losses': { ...NO_STDIO, felt: [feel.restarts('some')] },
  'sequence-messages': { felt: [feel.cuts(2), feel.restarts('some')] },
  'sequence-clock': { ...CLOCK, felt: [feel.cuts(4), feel.skew('wallMs', -29_000)] },
  'sequence-slow-clock': {
    refusedIn: [...CLOCK.refusedIn, 'namespaces-native', 'docker-native', 'ssh'],
    felt: [feel.cuts(4), feel.skew('wallMs', -500)],
  },
  'sequence-pauses': { felt: [feel.silence(1), feel.restarts(0)] },
  'sequence-delays': { refusedIn: SHAPE.refusedIn, felt: [feel.someDelay] },
  'sequence-catch-up': { felt: [feel.cuts(4), feel.restarts('some')] },
  'sequence-bare-majority': { felt: [feel.silence(1), feel.restarts('some')] },
  'sequence-slow-elections': { felt: [feel.silence(1), feel.restarts(0)] },
  'sequence-stale-leader': { felt: [feel.silence(1), feel.restarts(0)] },
  'sequence-clock-restarts': { ...CLOCK, felt: [feel.skew('wallMs', -119_000), feel.restarts('some')] },
  'random-round': {
    ...NODE,
    fault: { ...roundDefinition, plan: () => PAUSED_AND_KILLED },
    felt: [feel.silence(1), feel.restarts('some')],
  },
};

/**
 * Each entry names two rows, and what is observed while both faults are active. Once either fault is healed, the other
 * must be observed as if it were alone.
 */
export const PAIRS: readonly (readonly [string, string, feel.Sense])[] = [
  ['latency', 'latency', feel.delay(2 * feel.DELAY_MS)],
  ['latency', 'narrow', feel.throttling(feel.DELAY_MS)],
  ['latency', 'loss', feel.losses(feel.DELAY_MS)],
  ['latency', 'partition-one', N2_ALONE],
  ['latency', 'kill', feel.silence(1)],
  ['partition-one', 'connection-reset', feel.calls('silence')],
  ['partition-one', 'partition-one-way', N2_ALONE],
  ['partition-one', 'kill', feel.silence(1)],
];
