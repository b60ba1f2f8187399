/** A priority queue by deadline, with update and removal. */
export class Deadlines {
    /** A binary min-heap. */
    #heap = [];
    #entries = new Map();
    get earliest() {
        return this.#heap[0]?.at ?? Infinity;
    }
    /** An item with the earliest deadline. */
    get first() {
        return this.#heap[0]?.item;
    }
    set(item, at) {
        let entry = this.#entries.get(item);
        if (entry === undefined) {
            entry = { item, at, index: this.#heap.length };
            this.#entries.set(item, entry);
            this.#heap.push(entry);
        }
        entry.at = at;
        this.#settle(entry);
    }
    delete(item) {
        const entry = this.#entries.get(item);
        if (entry === undefined)
            return;
        this.#entries.delete(item);
        const last = this.#heap.at(-1);
        this.#swap(entry, last);
        this.#heap.pop();
        if (last !== entry)
            this.#settle(last);
    }
    /** In no particular order. */
    dueBy(now) {
        const due = [];
        const visit = (index) => {
            const entry = this.#heap[index];
            if (entry === undefined || entry.at > now)
                return;
            due.push(entry.item);
            visit(2 * index + 1);
            visit(2 * index + 2);
        };
        visit(0);
        return due;
    }
    #settle(entry) {
        const heap = this.#heap;
        for (;;) {
            const parent = entry.index === 0 ? undefined : heap[(entry.index - 1) >> 1];
            const left = heap[2 * entry.index + 1];
            const right = heap[2 * entry.index + 2];
            const child = left !== undefined && right !== undefined && right.at < left.at ? right : left;
            if (parent !== undefined && entry.at < parent.at)
                this.#swap(entry, parent);
            else if (child !== undefined && child.at < entry.at)
                this.#swap(entry, child);
            else
                return;
        }
    }
    #swap(a, b) {
        [a.index, b.index] = [b.index, a.index];
        this.#heap[a.index] = a;
        this.#heap[b.index] = b;
    }
}
//# sourceMappingURL=deadlines.js.map