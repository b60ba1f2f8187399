/** The node names that must not resolve in this process, grouped by the fault that hides them. */
export class HiddenNames {
  readonly #entries = new Map<string, { readonly names: readonly string[]; lookups: number }>();

  get all(): string[] {
    return [...this.#entries.values()].flatMap(({ names }) => names);
  }

  hide(id: string, names: readonly string[]): void {
    this.#entries.set(id, { names: names.map((name) => name.toLowerCase()), lookups: 0 });
  }

  /** How many lookups have failed. */
  count(id: string): number {
    return this.#entries.get(id)?.lookups ?? 0;
  }

  reveal(id: string): void {
    this.#entries.delete(id);
  }

  /** If `hostname` is hidden, throws the error that `dns.lookup` gives for an unknown name. */
  check(hostname: string): void {
    const name = String(hostname).toLowerCase().replace(/\.$/, '');
    const hiding = [...this.#entries.values()].filter(({ names }) => names.includes(name));
    for (const entry of hiding) entry.lookups += 1;
    if (hiding.length === 0) return;
    const fields = { code: 'ENOTFOUND', syscall: 'getaddrinfo', hostname };
    throw Object.assign(new Error(`getaddrinfo ENOTFOUND ${hostname}`), fields);
  }
}
