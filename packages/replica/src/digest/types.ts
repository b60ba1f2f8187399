/** Members hold different states after the same commands. */
export interface DivergedEvent {
  readonly type: 'diverged';
  /** Where in the log the difference was first seen. */
  readonly index: number;
  /** The last index at which the members were seen to agree, or 0 if there is none. */
  readonly agreedAt: number;
  /** The members that differ from the majority. If there is no majority, all compared members are listed. */
  readonly members: readonly string[];
  /** The digests at `index`, by member. */
  readonly digests: Readonly<Record<string, string>>;
  readonly message: string;
}

/** Follows a {@link DivergedEvent} once no member differs any more. */
export interface ConvergedEvent {
  readonly type: 'converged';
  /** The last index at which the members were seen to agree. */
  readonly index: number;
  readonly message: string;
}

/** The digest of a state at one moment. */
export interface CapturedDigest {
  /** Only digests with the same version are compared. */
  readonly version: string;
  /**
   * The digest, or a generator that computes it in pieces. The generator's result is not affected by later commands.
   */
  readonly value: string | Generator<void, string, undefined>;
}

/** A member's digest at a checkpoint. */
export interface Digest {
  readonly index: number;
  readonly version: string;
  readonly value: string;
}
