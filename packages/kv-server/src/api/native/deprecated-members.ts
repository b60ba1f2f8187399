/**
 * Deprecated members of the connection that `NativeApi.upgrade` hands to its callback. They were part of a release, so
 * they keep working.
 */
export abstract class DeprecatedMembers {
  abstract readonly isPaused: boolean;
  abstract readonly lastRequestAt: number | null;
  abstract evict(): void;

  /** @deprecated Use {@link NativeConnection.isPaused}. */
  get isHeldUp(): boolean {
    return this.isPaused;
  }

  /** @deprecated Use {@link NativeConnection.lastRequestAt}. */
  get lastAsked(): number | null {
    return this.lastRequestAt;
  }

  /** @deprecated Use {@link NativeConnection.evict}. */
  dismiss(): void {
    this.evict();
  }
}
