import { COMMAND_HEADER_BYTES } from '@seaworthy/client/wire';
import { z } from 'zod';

import { NEWEST_LEVEL } from '../entries/level.ts';
import { rulesAt } from '../level-rules.ts';

import { alarmSchema } from '../alarms.ts';

/** The most roles that one user can have. */
export const MAX_ROLES = 1_000;
/** The most permissions that one role can have. */
export const MAX_PERMISSIONS = 10_000;

const name = z.string().min(1).max(128);
const base64 = z.base64();

/**
 * A permission, with its keys encoded in base64. As in `KeyRange`, a null `end` selects a single key, and an empty
 * `end` selects all keys from `key` on.
 */
export const permission = z.strictObject({
  key: base64,
  end: base64.nullable(),
  read: z.boolean(),
  write: z.boolean(),
});

/**
 * A precondition: the name must not exist (`new`) or must exist (`there`). Without a precondition, the change creates
 * or updates as needed.
 */
const when = z.enum(['new', 'there']).optional();

/** Whether the strict rules apply. If this field is absent, the current choice is kept. */
const strict = z.boolean().optional();

/** A change of users, roles or tokens, as stored in the log. It holds only the hash of a password. */
const change = z.discriminatedUnion('do', [
  z.strictObject({ do: z.literal('enable'), strict }),
  z.strictObject({ do: z.literal('disable') }),
  /** Creates the user root and turns access control on; refused if there are users. */
  z.strictObject({ do: z.literal('create-root'), password: z.string(), strict }),
  /** Absent fields stay unchanged; a null `password` disables password login. */
  z.strictObject({
    do: z.literal('set-user'),
    name,
    when,
    password: z.string().nullable().optional(),
    roles: z.array(name).max(MAX_ROLES).optional(),
  }),
  z.strictObject({ do: z.literal('delete-user'), name }),
  z.strictObject({
    do: z.literal('set-role'),
    name,
    when,
    permissions: z.array(permission).max(MAX_PERMISSIONS),
  }),
  z.strictObject({ do: z.literal('delete-role'), name }),
  /**
   * Available from level 4 on. This change and the next modify a single item of a list, so that concurrent changes do
   * not undo each other.
   */
  z.strictObject({ do: z.literal('set-user-role'), name, role: name, has: z.boolean() }),
  /** Replaces the permission for the same range; a permission that allows nothing removes it. */
  z.strictObject({ do: z.literal('set-permission'), name, permission }),
  /**
   * Adds a token. `hash` is the SHA-256 of the token's secret. `ttlMs` is its lifetime in log time, or null if it never
   * expires.
   */
  z.strictObject({
    do: z.literal('add-token'),
    id: name,
    user: name,
    hash: z.string(),
    ttlMs: z.number().positive().nullable(),
    note: z.string().max(1_000),
    /** From level 4 on, for a login: the stored hash of the password that the user presented. */
    password: z.string().optional(),
  }),
  z.strictObject({ do: z.literal('delete-token'), id: name }),
  /** Opens a session that belongs to a user, so that other users cannot read its remembered answers. */
  z.strictObject({ do: z.literal('open-session'), user: name }),
  /** Activates or disarms an alarm, from level 5 on. This counts as an access change because only root may do it. */
  z.strictObject({ do: z.literal('set-alarm'), alarm: alarmSchema, isActive: z.boolean() }),
]);

export type AccessChange = z.infer<typeof change>;
export type PermissionText = z.infer<typeof permission>;

/** The first byte of an access command. Only servers propose it. In a client's request, it is an unknown operation. */
const ACCESS_OPERATION = 0xf3;
/** The leader writes the log time at the same offset as in other commands. */
const TIME_OFFSET = 8;

const FLAGS_OFFSET = 1;
/** Set by `stampChecked`. */
const FLAG_CHECKED = 128;
/**
 * Set if the proposing server accepts no client certificates, which means that a root user needs a password or a token
 * to log in. The flag has an effect from level 5 on.
 */
const FLAG_NO_CERTIFICATES = 1;

/** A change as it is read from the log. */
export interface LoggedChange {
  readonly change: AccessChange;
  readonly time: number;
  /** Whether the server that proposed the change knew that access control is on. */
  readonly isChecked: boolean;
  /** Whether a root user without a password or token can log in at the server that proposed the change. */
  readonly takesCertificates: boolean;
}

/** Encodes an access change as a command header followed by JSON. */
export function encodeAccess(wanted: AccessChange, takesCertificates = true): Uint8Array {
  const head = Buffer.alloc(COMMAND_HEADER_BYTES);
  head[0] = ACCESS_OPERATION;
  if (!takesCertificates) head[FLAGS_OFFSET] = FLAG_NO_CERTIFICATES;
  return Buffer.concat([head, Buffer.from(JSON.stringify(wanted))]);
}

export function isAccessCommand(entry: Uint8Array, start = 0): boolean {
  return entry[start] === ACCESS_OPERATION;
}

/**
 * Returns the reason why a change is invalid, or null if it is valid. An invalid change must not enter the log, because
 * it would stop every replica.
 */
export function whyInvalid(wanted: AccessChange): string | null {
  const { error } = change.safeParse(wanted);
  return error === undefined ? null : inWords(error);
}

function inWords({ issues }: z.ZodError): string {
  return issues
    .slice(0, 3)
    .map(({ path, message }) => `${path.join('.')}: ${message}`)
    .join('; ');
}

/**
 * Decodes an access change. Returns null if the change cannot be parsed at this level. A change that merely exceeds a
 * limit is returned as `refused` instead, because existing logs may contain such changes. The limits thus decide
 * whether a logged change takes effect. All releases must apply the same limits, or members that run different releases
 * would reach different states from the same log.
 */
export function decodeAccess(
  command: Uint8Array,
  level: number = NEWEST_LEVEL,
): LoggedChange | { readonly refused: string } | null {
  const bytes = Buffer.from(command.buffer, command.byteOffset, command.length);
  if (bytes.length < COMMAND_HEADER_BYTES) return null;
  try {
    const parsed = change.safeParse(JSON.parse(bytes.toString('utf8', COMMAND_HEADER_BYTES)));
    const flags = bytes[FLAGS_OFFSET] as number;
    if (parsed.data?.do === 'create-root' && !rulesAt(level).hasCreateRoot) return null;
    if (parsed.success && 'strict' in parsed.data && !rulesAt(level).hasStrictAccess) return null;
    if (parsed.success)
      return {
        change: parsed.data,
        time: bytes.readDoubleLE(TIME_OFFSET),
        isChecked: (flags & FLAG_CHECKED) !== 0,
        takesCertificates: (flags & FLAG_NO_CERTIFICATES) === 0,
      };
    const isBeyondLimits = parsed.error.issues.every(
      ({ code }) => code === 'too_small' || code === 'too_big',
    );
    return isBeyondLimits ? { refused: inWords(parsed.error) } : null;
  } catch {
    return null;
  }
}

export type RangeText = Pick<PermissionText, 'key' | 'end'>;
