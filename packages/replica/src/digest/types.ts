/** Members hold different states after the same commands. */
export interface DivergedEvent {
  readonly type: 'diverged';
  /** Where in the log the difference was first seen. */
  readonly index: number;
  /** The last index at which they were seen to agree; 0 if there is none. */
  readonly agreedAt: number;
  /** The members that differ from the majority; all of them if there is none. */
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
  /** Digests are compared only with those of the same version. */
  readonly version: string;
  /** The digest, or work that yields between its pieces and is not affected by later commands. */
  readonly value: string | Generator<void, string, undefined>;
}

/** A member's digest at a checkpoint. */
export interface Digest {
  readonly index: number;
  readonly version: string;
  readonly value: string;
}
