import { ArgumentError } from '../errors.ts';

/**
 * What a level guarantees about reads and writes, from weakest to strongest. These histories have no predicate reads.
 * Adya's repeatable read therefore forbids everything that snapshot isolation forbids, and serializable forbids no more
 * than repeatable read.
 */
export const Base = {
  readUncommitted: 0,
  readCommitted: 1,
  readAtomic: 2,
  causal: 3,
  snapshotIsolation: 4,
  repeatableRead: 5,
  serializable: 6,
} as const;
export type Base = (typeof Base)[keyof typeof Base];

/**
 * The order between transactions that a level respects in addition to their dependencies, from weakest to strongest.
 */
export const Order = { none: 0, session: 1, realtime: 2 } as const;
export type Order = (typeof Order)[keyof typeof Order];

/**
 * An isolation level, split into its two parts. A level implies another level if both of its parts are at least as
 * strong.
 */
export interface Level {
  readonly base: Base;
  readonly order: Order;
}

const LEVELS = {
  'read-uncommitted': { base: Base.readUncommitted, order: Order.none },
  'read-committed': { base: Base.readCommitted, order: Order.none },
  'read-atomic': { base: Base.readAtomic, order: Order.none },
  'snapshot-isolation': { base: Base.snapshotIsolation, order: Order.none },
  'repeatable-read': { base: Base.repeatableRead, order: Order.none },
  serializable: { base: Base.serializable, order: Order.none },
  'strong-session-read-uncommitted': { base: Base.readUncommitted, order: Order.session },
  'strong-session-read-committed': { base: Base.readCommitted, order: Order.session },
  'strong-session-read-atomic': { base: Base.readAtomic, order: Order.session },
  causal: { base: Base.causal, order: Order.session },
  'strong-session-snapshot-isolation': { base: Base.snapshotIsolation, order: Order.session },
  'strong-session-repeatable-read': { base: Base.repeatableRead, order: Order.session },
  'strong-session-serializable': { base: Base.serializable, order: Order.session },
  'strong-read-uncommitted': { base: Base.readUncommitted, order: Order.realtime },
  'strong-read-committed': { base: Base.readCommitted, order: Order.realtime },
  'strong-read-atomic': { base: Base.readAtomic, order: Order.realtime },
  'strong-causal': { base: Base.causal, order: Order.realtime },
  'strong-snapshot-isolation': { base: Base.snapshotIsolation, order: Order.realtime },
  'strong-repeatable-read': { base: Base.repeatableRead, order: Order.realtime },
  'strict-serializable': { base: Base.serializable, order: Order.realtime },
} as const satisfies Record<string, Level>;

/** An isolation level, named as in Elle. */
export type IsolationLevel = keyof typeof LEVELS;

/** All levels. Each level comes after the levels that it implies. */
export const ISOLATION_LEVELS = Object.keys(LEVELS) as readonly IsolationLevel[];

const ALIASES = {
  'strong-serializable': 'strict-serializable',
  'strong-session-causal': 'causal',
  'causal-cerone': 'causal',
} as const satisfies Record<string, IsolationLevel>;

/** The name of an isolation level, or an alias for it. */
export type IsolationLevelName = IsolationLevel | keyof typeof ALIASES;

/**
 * The level with this name.
 *
 * @throws {ArgumentError} if there is none.
 */
export function parseIsolationLevel(name: string): IsolationLevel {
  if (Object.hasOwn(LEVELS, name)) return name as IsolationLevel;
  if (Object.hasOwn(ALIASES, name)) return ALIASES[name as keyof typeof ALIASES];
  throw new ArgumentError(
    `expected an isolation level (${ISOLATION_LEVELS.join(', ')}), found ${JSON.stringify(name)}`,
  );
}

/** Whether every history that satisfies `stronger` satisfies `weaker`. A level implies itself. */
export function impliesLevel(stronger: IsolationLevel, weaker: IsolationLevel): boolean {
  return includes(LEVELS[stronger], LEVELS[weaker]);
}

export function includes(stronger: Level, weaker: Level): boolean {
  return stronger.base >= weaker.base && stronger.order >= weaker.order;
}

export function partsOf(level: IsolationLevel): Level {
  return LEVELS[level];
}

/** The weakest level that includes all of these. */
export function joinLevels(...levels: readonly Level[]): IsolationLevel {
  const joined = ISOLATION_LEVELS.find((name) => levels.every((level) => includes(LEVELS[name], level)));
  return joined ?? 'strict-serializable';
}

/** The weakest of these levels: those that imply none of the others. */
export function weakestOf(levels: readonly IsolationLevel[]): IsolationLevel[] {
  return ISOLATION_LEVELS.filter(
    (level) =>
      levels.includes(level) && !levels.some((other) => other !== level && impliesLevel(level, other)),
  );
}

/** The strongest of these levels: those that none of the others implies. */
export function strongestOf(levels: readonly IsolationLevel[]): IsolationLevel[] {
  return ISOLATION_LEVELS.filter(
    (level) =>
      levels.includes(level) && !levels.some((other) => other !== level && impliesLevel(other, level)),
  );
}
