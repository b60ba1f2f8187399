import { z } from 'zod';
import type { Permission } from './rights.ts';
/** The most roles that one user can have. */
export declare const MAX_ROLES = 1000;
/** The most permissions that one role can have. */
export declare const MAX_PERMISSIONS = 10000;
/** Keys in JSON are base64. `end` as in `KeyRange`: null for a single key, empty for all from `key` on. */
export declare const permission: z.ZodObject<{
    key: z.ZodBase64;
    end: z.ZodNullable<z.ZodBase64>;
    read: z.ZodBoolean;
    write: z.ZodBoolean;
}, z.core.$strict>;
/** A change of users, roles or tokens, as stored in the log. It holds only the hash of a password. */
declare const change: z.ZodDiscriminatedUnion<[z.ZodObject<{
    do: z.ZodLiteral<"enable">;
}, z.core.$strict>, z.ZodObject<{
    do: z.ZodLiteral<"disable">;
}, z.core.$strict>, z.ZodObject<{
    do: z.ZodLiteral<"set-user">;
    name: z.ZodString;
    when: z.ZodOptional<z.ZodEnum<{
        new: "new";
        there: "there";
    }>>;
    password: z.ZodOptional<z.ZodNullable<z.ZodString>>;
    roles: z.ZodOptional<z.ZodArray<z.ZodString>>;
}, z.core.$strict>, z.ZodObject<{
    do: z.ZodLiteral<"delete-user">;
    name: z.ZodString;
}, z.core.$strict>, z.ZodObject<{
    do: z.ZodLiteral<"set-role">;
    name: z.ZodString;
    when: z.ZodOptional<z.ZodEnum<{
        new: "new";
        there: "there";
    }>>;
    permissions: z.ZodArray<z.ZodObject<{
        key: z.ZodBase64;
        end: z.ZodNullable<z.ZodBase64>;
        read: z.ZodBoolean;
        write: z.ZodBoolean;
    }, z.core.$strict>>;
}, z.core.$strict>, z.ZodObject<{
    do: z.ZodLiteral<"delete-role">;
    name: z.ZodString;
}, z.core.$strict>, z.ZodObject<{
    do: z.ZodLiteral<"set-user-role">;
    name: z.ZodString;
    role: z.ZodString;
    has: z.ZodBoolean;
}, z.core.$strict>, z.ZodObject<{
    do: z.ZodLiteral<"set-permission">;
    name: z.ZodString;
    permission: z.ZodObject<{
        key: z.ZodBase64;
        end: z.ZodNullable<z.ZodBase64>;
        read: z.ZodBoolean;
        write: z.ZodBoolean;
    }, z.core.$strict>;
}, z.core.$strict>, z.ZodObject<{
    do: z.ZodLiteral<"add-token">;
    id: z.ZodString;
    user: z.ZodString;
    hash: z.ZodString;
    ttlMs: z.ZodNullable<z.ZodNumber>;
    note: z.ZodString;
    password: z.ZodOptional<z.ZodString>;
}, z.core.$strict>, z.ZodObject<{
    do: z.ZodLiteral<"delete-token">;
    id: z.ZodString;
}, z.core.$strict>, z.ZodObject<{
    do: z.ZodLiteral<"open-session">;
    user: z.ZodString;
}, z.core.$strict>], "do">;
export type AccessChange = z.infer<typeof change>;
export type PermissionText = z.infer<typeof permission>;
/** A change as it is read from the log. */
export interface LoggedChange {
    readonly change: AccessChange;
    readonly time: number;
    /** Whether its server knew that access control is on. */
    readonly isChecked: boolean;
    /** Whether a root without password and token can log in at its server. */
    readonly takesCertificates: boolean;
}
/** The header of a command, and JSON. */
export declare function encodeAccess(wanted: AccessChange, takesCertificates?: boolean): Uint8Array;
export declare function isAccessCommand(entry: Uint8Array, start?: number): boolean;
/** Why a change must not enter the log, where it would stop every replica; null if it is valid. */
export declare function whyInvalid(wanted: AccessChange): string | null;
/**
 * Null if this release cannot parse the change. A change that only exceeds a limit is `refused`, as existing
 * logs may contain such changes; all releases must therefore apply the same limits.
 */
export declare function decodeAccess(command: Uint8Array): LoggedChange | {
    readonly refused: string;
} | null;
export type RangeText = Pick<PermissionText, 'key' | 'end'>;
export declare function isSameRange(a: RangeText, b: RangeText): boolean;
export declare function permissionOf({ key, end, read, write }: PermissionText): Permission;
export {};
//# sourceMappingURL=changes.d.ts.map