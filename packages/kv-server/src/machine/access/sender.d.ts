/** The feature level from which entries name their senders, so that rights are judged when an entry is applied. */
export declare const SENDER_LEVEL = 5;
/** The user who sent a command, and how the server that took it has recognised the user. */
export interface Sender {
    readonly user: string;
    readonly by: 'password' | 'token' | 'certificate';
    /** What must still hold when the command is applied: the stored hash of the password, or the id of the token. Else empty. */
    readonly credential: string;
}
export declare function encodeSender(sender: Sender | null): Uint8Array;
/** Whether the record that begins at `start` names a sender. */
export declare function isSender(entry: Uint8Array, start: number): boolean;
/** Reads the record from `start` to `end` of the entry at `index`. Throws {@link UnreadableEntryError} if it is malformed. */
export declare function decodeSender(index: number, entry: Uint8Array, start: number, end: number): Sender | null;
//# sourceMappingURL=sender.d.ts.map