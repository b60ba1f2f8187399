/** The answer to a `get`. Its field `session` carries the lease plus one, because older servers send 0 for any lease. */
export function readKey(store, key) {
    const current = store.get(key);
    const lease = current === null ? Infinity : store.leaseOf(key);
    const session = lease < Number.MAX_SAFE_INTEGER ? lease + 1 : 0;
    return { succeeded: current !== null, revision: store.revision, current, session };
}
//# sourceMappingURL=read-key.js.map