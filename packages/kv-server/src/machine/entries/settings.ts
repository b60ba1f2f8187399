import { DEFAULT_LIMITS } from '@seaworthy/client/wire';
import { z } from 'zod';

const whole = (minimum: number) => z.int().min(minimum);

/**
 * The settings that affect `apply`. They are replicated state: a leader configured differently proposes its
 * own, which hold from that log position on.
 */
const settingsSchema = z.strictObject({
  /** Bytes that a value may have, also after an append. */
  valueBytes: whole(1),
  /** A session that is not used for this long, in milliseconds of log time, ends. */
  sessionTtlMs: whole(1),
  /** Beyond this many sessions, the least recently used one expires. */
  maxSessions: whole(1),
  /** The most answers that a session keeps until its client acknowledges them. */
  maxSessionAnswers: whole(1),
  /** Bytes of values among these answers. */
  maxSessionAnswerBytes: whole(1),
  /**
   * How long old revisions stay readable, in milliseconds of log time. This field and the next two need
   * feature level 2.
   */
  historyMs: whole(0).optional(),
  /** The size limit of the history; beyond it, the oldest revisions are compacted early. */
  historyBytes: whole(0).optional(),
  /** The limit for the bytes of all keys and values; 0 means no limit. */
  quotaBytes: whole(0).optional(),
  /**
   * Whether the quota also counts the overhead of keys and leases. This field and the following ones need feature
   * level 5.
   */
  quotaCountsOverhead: z.boolean().optional(),
  /** Memory for the answers of all sessions. Beyond it, sessions that keep many answers expire. Absent: no limit. */
  maxAnswerMemoryBytes: whole(1).optional(),
  /** Memory for keys and leases, of which the history borrows what they leave free. Absent: it borrows none. */
  historyPoolBytes: whole(0).optional(),
  /** The keys that a transaction may compare or delete, and that a lease may have. Absent: 10,000. */
  maxTransactionKeys: whole(1).optional(),
});

/** The fields of feature levels 2 and 5 are optional. */
export type Settings = Readonly<z.infer<typeof settingsSchema>>;

/** The defaults for absent fields; all releases must agree on them. */
export const INITIAL_HISTORY = { historyMs: 300_000, historyBytes: 16_777_216, quotaBytes: 0 } as const;

/** The settings that replicas of a feature level know. */
export function settingsAt(level: number, settings: Settings): Settings {
  if (level >= 5) return settings;
  const {
    quotaCountsOverhead: _overhead,
    maxAnswerMemoryBytes: _answers,
    historyPoolBytes: _pool,
    maxTransactionKeys: _keys,
    ...second
  } = settings;
  if (level >= 2) return second;
  const { historyMs: _ms, historyBytes: _bytes, quotaBytes: _quota, ...first } = second;
  return first;
}

/**
 * The settings before a log's first settings command. Different releases replay the same logs, so these
 * numbers never change.
 */
export const INITIAL_SETTINGS: Settings = {
  valueBytes: 1_048_576,
  sessionTtlMs: 900_000,
  maxSessions: 4096,
  maxSessionAnswers: 16_384,
  maxSessionAnswerBytes: 8_388_608,
};

/** What a leader proposes unless it is configured otherwise. Unlike {@link INITIAL_SETTINGS}, releases may change it. */
export const DEFAULT_SETTINGS: Settings & {
  readonly historyMs: number;
  readonly maxTransactionKeys: number;
} = {
  ...INITIAL_SETTINGS,
  valueBytes: DEFAULT_LIMITS.valueBytes,
  // Kubernetes compacts by itself, and expects revisions of up to ten minutes ago.
  historyMs: 900_000,
  // Deleting this many keys stalls a member for about half of the default election timeout.
  maxTransactionKeys: 50_000,
};

/**
 * The first byte of a settings command. Only servers propose it. In a client's request, it is an unknown operation.
 * The rest of the command is JSON.
 */
const SETTINGS_OPERATION = 0xf0;

export function encodeSettings(settings: Settings): Uint8Array {
  return Buffer.concat([Uint8Array.of(SETTINGS_OPERATION), Buffer.from(JSON.stringify(settings))]);
}

export function isSettingsCommand(command: Uint8Array): boolean {
  return command[0] === SETTINGS_OPERATION;
}

/** The settings in a command, or null if it holds none that this release understands. */
export function decodeSettings(command: Uint8Array): Settings | null {
  try {
    return parseSettings(JSON.parse(Buffer.from(command.subarray(1)).toString('utf8')));
  } catch {
    return null;
  }
}

/** Reads settings. Throws if they are not valid. */
export function parseSettings(value: unknown): Settings {
  return settingsSchema.parse(value);
}

export function sameSettings(a: Settings, b: Settings): boolean {
  const names = Object.keys({ ...a, ...b }) as (keyof Settings)[];
  return names.every((name) => a[name] === b[name]);
}
