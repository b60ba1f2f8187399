/** A priority queue by deadline, with update and removal. */
export declare class Deadlines<Item> {
    #private;
    get earliest(): number;
    /** An item with the earliest deadline. */
    get first(): Item | undefined;
    set(item: Item, at: number): void;
    delete(item: Item): void;
    /** In no particular order. */
    dueBy(now: number): Item[];
}
//# sourceMappingURL=deadlines.d.ts.map