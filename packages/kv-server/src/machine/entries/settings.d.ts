import { z } from 'zod';
/**
 * The settings that affect `apply`. They are replicated state: a leader configured differently proposes its
 * own, which hold from that log position on.
 */
declare const settingsSchema: z.ZodObject<{
    valueBytes: z.ZodInt;
    sessionTtlMs: z.ZodInt;
    maxSessions: z.ZodInt;
    maxSessionAnswers: z.ZodInt;
    maxSessionAnswerBytes: z.ZodInt;
    historyMs: z.ZodOptional<z.ZodInt>;
    historyBytes: z.ZodOptional<z.ZodInt>;
    quotaBytes: z.ZodOptional<z.ZodInt>;
    quotaCountsOverhead: z.ZodOptional<z.ZodBoolean>;
    maxAnswerMemoryBytes: z.ZodOptional<z.ZodInt>;
}, z.core.$strict>;
/** The fields of feature levels 2 and 5 are optional. */
export type Settings = Readonly<z.infer<typeof settingsSchema>>;
/** The defaults for absent fields; all releases must agree on them. */
export declare const INITIAL_HISTORY: {
    readonly historyMs: 300000;
    readonly historyBytes: 16777216;
    readonly quotaBytes: 0;
};
/** The settings that replicas of a feature level know. */
export declare function settingsAt(level: number, settings: Settings): Settings;
/**
 * The settings before a log's first settings command. Different releases replay the same logs, so these
 * numbers never change.
 */
export declare const INITIAL_SETTINGS: Settings;
export declare function encodeSettings(settings: Settings): Uint8Array;
export declare function isSettingsCommand(command: Uint8Array): boolean;
/** The settings in a command, or null if it holds none that this release understands. */
export declare function decodeSettings(command: Uint8Array): Settings | null;
/** Reads settings. Throws if they are not valid. */
export declare function parseSettings(value: unknown): Settings;
export declare function sameSettings(a: Settings, b: Settings): boolean;
export {};
//# sourceMappingURL=settings.d.ts.map