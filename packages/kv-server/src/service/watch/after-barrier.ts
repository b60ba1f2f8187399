/**
 * Returns a function that runs its callbacks in order, but none of them before `barrier` has called back. Returns null if
 * `barrier` calls back at once.
 */
export function afterBarrier(barrier: (done: () => void) => void): ((run: () => void) => void) | null {
  const held: (() => void)[] = [];
  const state = { isOpen: false };
  barrier(() => {
    // A callback may add further callbacks, which must not overtake those that are still held.
    for (const run of held) run();
    held.length = 0;
    state.isOpen = true;
  });
  return state.isOpen ? null : (run) => (state.isOpen ? run() : void held.push(run));
}
