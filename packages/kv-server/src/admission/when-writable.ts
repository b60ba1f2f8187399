/**
 * Backpressure: calls `run(true)` when the client can take an answer, or `run(false)` if the client is gone.
 */
export type WhenWritable = (run: (isWanted: boolean) => void) => void;

export const alwaysWritable: WhenWritable = (run) => run(true);
