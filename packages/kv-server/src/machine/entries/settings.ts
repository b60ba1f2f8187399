import { DEFAULT_LIMITS } from '@seaworthy/client/wire';
import { z } from 'zod';

const whole = (minimum: number) => z.int().min(minimum);

/**
 * The settings that affect `apply`. They are part of the replicated state. A leader that is configured differently
 * proposes its own settings, which apply from that log position on.
 */
const settingsSchema = z.strictObject({
  /** The maximum size of a value in bytes, including after an append. */
  valueBytes: whole(1),
  /** A session expires if it is not used for this many milliseconds of log time. */
  sessionTtlMs: whole(1),
  /** Beyond this many sessions, the least recently used one expires. */
  maxSessions: whole(1),
  /** The most answers that a session keeps until its client acknowledges them. */
  maxSessionAnswers: whole(1),
  /** The maximum total size, in bytes, of the values in the answers that a session keeps. */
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
  /**
   * The memory limit for the answers of all sessions together. Beyond it, sessions that keep many answers expire. If
   * this field is absent, there is no limit.
   */
  maxAnswerMemoryBytes: whole(1).optional(),
  /**
   * The memory for keys and leases. The history may borrow from the part that keys and leases do not use. If this field
   * is absent, the history borrows nothing.
   */
  historyPoolBytes: whole(0).optional(),
  /**
   * The maximum number of keys that a transaction may compare or delete, and that a lease may have. If this field is
   * absent, the limit is 10,000.
   */
  maxTransactionKeys: whole(1).optional(),
});

/** Old logs lack the fields that feature levels 2 and 5 added, so these are optional. */
export type Settings = Readonly<z.infer<typeof settingsSchema>>;

export const SETTING_NAMES: Readonly<Record<keyof Settings, unknown>> = settingsSchema.shape;

/** The defaults for absent fields; all releases must agree on them. */
export const INITIAL_HISTORY = { historyMs: 300_000, historyBytes: 16_777_216, quotaBytes: 0 } as const;

/**
 * The settings that apply until the first settings command in a log. These numbers must never change, because different
 * releases replay the same logs.
 */
export const INITIAL_SETTINGS: Settings = {
  valueBytes: 1_048_576,
  sessionTtlMs: 900_000,
  maxSessions: 4096,
  maxSessionAnswers: 16_384,
  maxSessionAnswerBytes: 8_388_608,
};

/**
 * The settings that a leader proposes unless it is configured otherwise. Unlike {@link INITIAL_SETTINGS}, they may
 * change between releases.
 */
export const DEFAULT_SETTINGS: Settings & {
  readonly historyMs: number;
  readonly maxTransactionKeys: number;
} = {
  ...INITIAL_SETTINGS,
  valueBytes: DEFAULT_LIMITS.valueBytes,
  // Kubernetes compacts the history itself, and expects revisions that are up to ten minutes old to be readable.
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
