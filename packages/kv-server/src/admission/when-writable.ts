/** Calls `run` when there is room for an answer: with true, or with false if nobody wants it any more. */
export type WhenWritable = (run: (isWanted: boolean) => void) => void;

export const alwaysWritable: WhenWritable = (run) => run(true);
