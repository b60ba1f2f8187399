import type { SeededRandom } from '@seaworthy/core/testing';

import { DISK_PARTS, type Fault, type Moment, type Target } from '../../../simulator/engine/plan.ts';
import type { Plan } from '../plan.ts';

/** The numbers of the nodes, grouped by their roles at the start of an episode. */
export interface Roles {
  readonly all: readonly number[];
  readonly leader: number;
  /** The followers whose disks may be damaged. They form the largest possible minority. */
  readonly fragile: readonly number[];
  /** The other followers. */
  readonly sound: readonly number[];
  /** Any one of the followers. */
  readonly follower: number;
}

/** Faults that belong together. Their times count from the beginning of the episode. */
export interface Episode extends Pick<Plan, 'faults' | 'lostAnswers'> {
  readonly forMs: number;
}

export const EPISODES = {
  damage: chooseDamage,
  snapshot: chooseSnapshot,
  session: chooseSession,
  truncation: chooseTruncation,
  recovery: chooseRecovery,
  membership: chooseMembership,
  resumption: chooseResumption,
} as const satisfies Record<string, (random: SeededRandom, roles: Roles) => Episode>;

export type EpisodeKind = keyof typeof EPISODES;

/**
 * Followers restart with damaged disks. Often the leader is unreachable by then, and the other followers lack the
 * entries that the damaged followers had acknowledged.
 */
function chooseDamage(random: SeededRandom, roles: Roles): Episode {
  if (roles.fragile.length > 1 && random.chance(0.4)) return chooseMutualRepair(roles);
  const { leader, fragile, sound } = roles;
  const where = random.pick([...DISK_PARTS, 'log', 'log', 'log', 'log-end'] as const);
  const damage = (node: number): Fault =>
    random.chance(0.8)
      ? { type: 'bit-rot', atMs: 200, node, where }
      : { type: random.pick(['bit-rot', 'torn-write', 'misdirected-write'] as const), atMs: 200, node };
  // A node restarts one second after its disk was damaged.
  const faults = [
    ...sometimes(random, 0.6, cut(random.pick([0, 300, 550]), 1_000, sound, 'both')),
    ...fragile.map(damage),
    // The next damage comes while entries are still missing.
    ...sometimes(random, 0.25, { ...damage(random.pick(fragile)), atMs: 1_300 }),
    ...sometimes(random, 0.8, cut(750, random.pick([1_400, 2_000]), [leader], 'both')),
    ...sometimes(random, 0.4, crash(random, 1_250 + random.below(1_500), fragile)),
    // The repaired node receives a few entries at a time, and crashes before it has received all of them.
    ...sometimes(random, 0.3, { ...crash(random, 2_100, ['here']), when: 'append' }),
  ];
  return { faults, forMs: 2_800 };
}

/**
 * Two damaged nodes must exchange the entries that they have salvaged. The leader is unreachable, and the other nodes
 * lag too far behind to be elected.
 */
function chooseMutualRepair({ leader, fragile, sound }: Roles): Episode {
  const faults = [
    cut(300, 700, sound, 'both'),
    ...fragile.map((node): Fault => ({ type: 'bit-rot', atMs: 200, node, where: 'log' })),
    // A node that starts waits three seconds for a peer that does not answer.
    cut(650, 4_800, [leader], 'both'),
  ];
  return { faults, forMs: 5_500 };
}

/**
 * A follower forwards writes, but misses their commit. It then receives a snapshot instead of the entries, while those
 * writes are still pending.
 */
function chooseSnapshot(random: SeededRandom, roles: Roles): Episode {
  if (random.chance(0.25)) return chooseLateAnswer(random, roles);
  const { all, leader, follower } = roles;
  const awayMs = random.pick([700, 900, 1_300]);
  const backAtMs = 150 + awayMs;
  const faults = [
    ...all.map((node) => slowDisk(0, 160, node, 100)),
    cut(150, awayMs, [follower], random.pick(['in', 'both', 'both', 'out'])),
    // The leader keeps the entries that a follower needs until that follower has been silent for an election timeout.
    { type: 'snapshot', atMs: backAtMs - random.pick([20, 150]), node: leader } as const,
    ...sometimes(
      random,
      0.7,
      slowDisk(random.pick([165, backAtMs]), 1_500, follower, random.pick([30, 300, 1_000])),
    ),
    ...sometimes(random, 0.3, slowDisk(backAtMs - 150, 300, leader, 30)),
    ...sometimes(random, 0.6, {
      ...random.pick<Fault>([
        crash(random, backAtMs, [follower]),
        crash(random, backAtMs, [leader]),
        cut(backAtMs, 700, [random.pick([leader, follower])], 'both'),
        { type: 'transfer', atMs: backAtMs, to: 'follower' },
        { type: 'snapshot', atMs: backAtMs, node: leader },
      ]),
      ...random.pick<Partial<Pick<Fault, 'when' | 'atMs'>>>([
        { when: 'snapshot' },
        { when: 'rename' },
        { atMs: backAtMs + random.below(400) },
        { atMs: backAtMs + random.below(400) },
      ]),
    }),
  ];
  return { faults, forMs: backAtMs + 700 };
}

/**
 * A follower forwards writes while it cannot receive messages. It then gets a snapshot that contains those writes,
 * while it is still waiting for the leader's answers to them.
 */
function chooseLateAnswer(random: SeededRandom, { leader, follower }: Roles): Episode {
  const backAtMs = random.pick([510, 560]);
  const faults: readonly Fault[] = [
    cut(0, backAtMs, [follower], 'in'),
    // Transferring leadership to the current leader has only one effect: it brings the clients up to their full rate.
    { type: 'transfer', atMs: 350, to: leader },
    { type: 'snapshot', atMs: backAtMs - 10, node: leader },
  ];
  return { faults, forMs: backAtMs + 500 };
}

/**
 * While a large snapshot is being sent to a node with a slow disk, the transfer breaks off, or a new leader makes the
 * snapshot unnecessary.
 */
function chooseResumption(random: SeededRandom, { all, leader, follower }: Roles): Episode {
  const atMs = 1_050 + random.below(600);
  const other = random.pick(all.filter((node) => node !== leader && node !== follower));
  const faults = [
    cut(0, 800, [follower], random.pick(['both', 'both', 'out'])),
    { type: 'snapshot', atMs: 650, node: leader } as const,
    slowDisk(800, 900, follower, random.pick([300, 1_000])),
    random.pick<Fault>([
      cut(atMs, 200, [follower], 'both'),
      crash(random, atMs, [follower]),
      { type: 'transfer', atMs: atMs - 200, to: other },
    ]),
  ];
  return { faults, forMs: 2_000 };
}

/**
 * Writes take effect, but their answers are lost. Before the clients retry, their sessions expire, are taken over by a
 * new leader, or are restored from a snapshot.
 */
function chooseSession(random: SeededRandom, { all, leader, follower }: Roles): Episode {
  const forMs = random.pick([30, 150, 500, 1_200, 1_200, 3_200]);
  const meanwhile = random.pick<readonly Fault[]>([
    [],
    [{ type: 'transfer', atMs: 10, to: follower }],
    [crash(random, random.below(100), [leader])],
    [{ type: 'pause', atMs: random.pick([-20, 20]), forMs: random.pick([800, 2_400]), node: leader }],
    [cut(-20, 800, [leader], random.pick(['in', 'both']))],
    [...all.map((node): Fault => ({ type: 'snapshot', atMs: 120, node })), crash(random, 150, all)],
  ]);
  return { faults: meanwhile, lostAnswers: [{ atMs: 0, forMs }], forMs: Math.max(forMs, 800) };
}

/**
 * A leader that is cut off appends entries, which its successor then overwrites. Sometimes that happens before the
 * entries are durable.
 */
function chooseTruncation(random: SeededRandom, { all, leader, follower }: Roles): Episode {
  const forMs = random.pick([900, 1_300]);
  const isolated = all.length > 3 && random.chance(0.8) ? [leader, follower] : [leader];
  const membership: Fault = { type: 'membership', atMs: 5, add: [], addLearners: [follower], remove: [] };
  const faults = [
    cut(0, forMs, isolated, random.pick(['out', 'out', 'both'])),
    ...sometimes(random, 0.5, slowDisk(0, random.pick([100, 1_500]), leader, random.pick([400, 2_500]))),
    // The second change makes the follower a voter again, in case the first change was not truncated.
    ...(random.chance(0.25)
      ? [membership, { ...membership, atMs: forMs + 700, add: [follower], addLearners: [] }]
      : []),
    ...sometimes(random, 0.2, { type: 'snapshot', atMs: forMs - 20, node: 'leader' }),
    ...random.pick<readonly Fault[]>([
      [],
      [{ ...crash(random, 400, ['here']), when: 'truncation' }],
      [
        {
          ...cut(400, 900, ['leader'], 'both'),
          when: random.pick(['truncation', 'append', 'vote'] as const),
        },
      ],
      [crash(random, forMs + random.below(400), [leader])],
    ]),
  ];
  return { faults, forMs: forMs + 900 };
}

/** A node fails in the middle of a disk operation, and again while it recovers. */
function chooseRecovery(random: SeededRandom, { all, leader, follower, sound }: Roles): Episode {
  const node = random.pick([leader, follower]);
  const when = (): Moment => random.pick(['write', 'sync', 'sync', 'rename']);
  const first = random.pick<Fault>([
    { ...crash(random, 0, ['here']), when: when() },
    { ...crash(random, 0, all), when: when() },
    { type: 'crash', atMs: 0, forMs: 300, nodes: [node], survival: null },
    // Only nodes with intact disks are chosen, because a node with a damaged disk would not be restarted after this
    // failure.
    { type: 'sync-failure', atMs: 0, node: random.pick([leader, ...sound]) },
    { type: 'disk-full', atMs: 0, forMs: random.pick([400, 1_300]), node: random.pick([leader, ...sound]) },
  ]);
  const faults = [
    ...sometimes(random, 0.5, slowDisk(-80, 200, node, 40)),
    ...sometimes(random, 0.5, { type: 'snapshot', atMs: random.pick([-40, 1]), node }),
    first,
    ...(first.type === 'disk-full' ? [{ type: 'snapshot', atMs: 50, node: first.node } as const] : []),
    ...sometimes(random, 0.7, { ...crash(random, random.pick([50, 300]), ['here']), when: when() }),
    ...sometimes(random, 0.3, { ...crash(random, 400, ['here']), when: 'vote' }),
  ];
  return { faults, forMs: 1_300 };
}

/** A spare node joins or replaces a member, while a node is cut off or crashes. Then the change is undone. */
function chooseMembership(random: SeededRandom, { all, leader, follower }: Roles): Episode {
  const spare = all.length + 1;
  const change = (atMs: number, parts: Partial<Fault & { readonly type: 'membership' }>): Fault => ({
    type: 'membership',
    atMs,
    add: [],
    addLearners: [],
    remove: [],
    ...parts,
  });
  const leaving = random.pick([leader, follower]);
  const first = random.pick([
    { add: [spare], remove: [leaving] },
    { add: [spare], remove: [leaving] },
    { add: [spare] },
    { remove: [leaving] },
    { addLearners: [random.pick([spare, leaving])] },
  ]);
  const faults = [
    ...sometimes(random, 0.7, {
      ...random.pick<Fault>([
        cut(
          -1,
          900,
          [random.pick<Target>(['here', 'newcomers', follower])],
          random.pick(['both', 'in', 'out']),
        ),
        crash(random, -1, [random.pick<Target>(['here', follower])]),
        { type: 'transfer', atMs: -1, to: follower },
        { type: 'pause', atMs: -1, forMs: 900, node: 'here' },
      ]),
      when: random.pick(['joint', 'joint', 'append'] as const),
    }),
    change(0, first),
    ...sometimes(
      random,
      0.4,
      change(random.pick([1, 40]), random.pick([{ remove: [spare] }, { add: [spare] }])),
    ),
    ...sometimes(random, 0.3, { type: 'snapshot', atMs: random.below(100), node: leader }),
    change(1_500, { add: all, remove: [spare] }),
  ];
  return { faults, forMs: 1_700 };
}

function sometimes(random: SeededRandom, chance: number, fault: Fault): readonly Fault[] {
  return random.chance(chance) ? [fault] : [];
}

function cut(
  atMs: number,
  forMs: number,
  isolate: readonly Target[],
  direction: 'both' | 'in' | 'out',
): Fault {
  return { type: 'partition', atMs, forMs, isolate, direction };
}

function crash(random: SeededRandom, atMs: number, nodes: readonly Target[]): Fault {
  return { type: 'crash', atMs, forMs: random.pick([50, 300]), nodes, survival: random.pick([0, 0.5, 1]) };
}

function slowDisk(atMs: number, forMs: number, node: number, factor: number): Fault {
  return { type: 'slow-disk', atMs, forMs, node, factor };
}
