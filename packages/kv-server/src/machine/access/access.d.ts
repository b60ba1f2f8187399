import { z } from 'zod';
import { type AccessChange, type PermissionText } from './changes.ts';
import { Rights } from './rights.ts';
/** The built-in role that allows everything. Its permissions cannot be changed. */
export declare const ROOT = "root";
export interface User {
    /** The hash from `Passwords.hash`; null if the user cannot log in with a password. */
    readonly password: string | null;
    readonly roles: string[];
}
/** A bearer token that authenticates a user. */
export interface Token {
    readonly user: string;
    readonly hash: string;
    /** The expiry in log time; null if the token never expires. */
    readonly endsAt: number | null;
    readonly note: string;
    /** The token was issued for a password and is revoked when that changes. Its client can log in again. */
    readonly isLogin?: true | undefined;
}
declare const state: z.ZodObject<{
    isOn: z.ZodBoolean;
    revision: z.ZodInt;
    users: z.ZodArray<z.ZodTuple<[z.ZodString, z.ZodObject<{
        password: z.ZodNullable<z.ZodString>;
        roles: z.ZodArray<z.ZodString>;
    }, z.core.$strict>], null>>;
    roles: z.ZodArray<z.ZodTuple<[z.ZodString, z.ZodArray<z.ZodObject<{
        key: z.ZodBase64;
        end: z.ZodNullable<z.ZodBase64>;
        read: z.ZodBoolean;
        write: z.ZodBoolean;
    }, z.core.$strict>>], null>>;
    tokens: z.ZodArray<z.ZodTuple<[z.ZodString, z.ZodObject<{
        user: z.ZodString;
        hash: z.ZodString;
        endsAt: z.ZodNullable<z.ZodNumber>;
        note: z.ZodString;
        isLogin: z.ZodOptional<z.ZodLiteral<true>>;
    }, z.core.$strict>], null>>;
}, z.core.$strict>;
/** The access state as stored in a snapshot. */
export type CapturedAccess = z.infer<typeof state>;
/** Role-based access control: users, roles and tokens. Until it is enabled, every request is allowed. */
export declare class Access {
    #private;
    /** Throws if `captured` is not a result of {@link capture}. */
    static restore(captured: unknown): Access;
    /** The whole state, sorted by name. */
    capture(): CapturedAccess;
    get isOn(): boolean;
    get revision(): number;
    get users(): ReadonlyMap<string, User>;
    get roles(): ReadonlyMap<string, readonly PermissionText[]>;
    get tokens(): ReadonlyMap<string, Token>;
    /** What a user may do; null where there is no such user. */
    rightsOf(name: string): Rights | null;
    /** Makes a change at a log time, or throws {@link Refused}. */
    apply(change: Exclude<AccessChange, {
        do: 'open-session';
    }>, now: number, level: number): void;
}
export {};
//# sourceMappingURL=access.d.ts.map