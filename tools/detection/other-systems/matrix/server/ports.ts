/** A node's whole interface to the outside world, so that the same code can run as a process and in virtual time. */
export interface Ports {
  /** Monotonic milliseconds. */
  now(): number;
  every(milliseconds: number, run: () => void): void;
  /** In [0, 1). */
  random(): number;
  /** The message may be lost, delayed or overtaken. */
  send(to: string, message: Message): void;
  /** All records that were appended, including those from before a restart. */
  load(): readonly DiskRecord[];
  append(record: DiskRecord): void;
  /** Ends the process with an error. Nothing that the node does afterwards has an effect. */
  crash(reason: string): void;
}

/** An operation of a workload, as the client sends it. */
export interface Command {
  readonly f: string;
  readonly key?: string | undefined;
  readonly value?: unknown;
}

/** An HTTP status and a body. 409 guarantees that the command had no effect. After 503, the outcome is unknown. */
export interface Answer {
  readonly status: 200 | 409 | 503;
  readonly value: unknown;
}

/** A command, with an id that lets the receiving node find the client that sent it. */
export interface Proposal {
  readonly id: string;
  readonly command: Command;
}

export interface Entry {
  readonly term: number;
  readonly proposal?: Proposal;
}

/** A vote, or entries that replace the log from the position `at`. */
export type DiskRecord =
  | { readonly term: number; readonly votedFor: string | null }
  | { readonly at: number; readonly entries: readonly Entry[] };

export interface VoteRequest {
  readonly type: 'vote';
  /** A pre-vote changes no state, so a node that is cut off cannot depose the leader when it returns. */
  readonly isPreVote: boolean;
  readonly length: number;
  readonly lastTerm: number;
}

export interface Append {
  readonly type: 'append';
  readonly at: number;
  readonly previousTerm: number;
  readonly entries: readonly Entry[];
  readonly commit: number;
}

export type Body =
  | VoteRequest
  | { readonly type: 'granted'; readonly isPreVote: boolean }
  | Append
  | { readonly type: 'appended'; readonly matches: boolean; readonly length: number }
  | { readonly type: 'forward'; readonly proposal: Proposal };

export type Message = Body & { readonly from: string; readonly term: number };
