import { MAX_KEYS } from './transactions.js';
/** About how many keys and leases a transaction would go through now, at most. */
export function scanCostOf(transaction, state) {
    const { store, leasedKeys: leases } = state;
    let keys = 0;
    for (const { range } of transaction.if)
        keys += keysIn(range, store, MAX_KEYS);
    for (const action of [...transaction.then, ...transaction.else]) {
        if (action.do === 'choose')
            keys += scanCostOf(action, state);
        else if (action.do === 'leases')
            keys += leases.size;
        else if (action.do === 'revoke' || (action.do === 'lease' && action.keys))
            keys += leases.get(action.lease)?.keys.size ?? 0;
        else if (action.do === 'delete')
            keys += keysIn(action.range, store, MAX_KEYS);
        else if (action.do === 'get')
            keys += keysIn(action.range, store, Math.min(MAX_KEYS, action.limit || MAX_KEYS));
    }
    return Math.min(MAX_KEYS, keys);
}
function keysIn({ key, end }, { keys }, most) {
    return end === null ? 0 : keys.order.count(key, end.length === 0 ? null : end, most);
}
export function isEmpty({ if: comparisons, then, else: otherwise }) {
    return comparisons.length + then.length + otherwise.length === 0;
}
//# sourceMappingURL=scan-cost.js.map