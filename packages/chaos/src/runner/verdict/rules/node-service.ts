/** What a node serves is judged by so many of its first operations of a kind, and by no fewer than `least`. */
const SAMPLE = { least: 3, most: 10 };

interface Outcomes {
  tried: number;
  ok: number;
}

/** What the nodes did for their own clients: which of them served reads and writes while nothing was wrong yet. */
export class NodeService {
  readonly #samples = { read: new Map<string, Outcomes>(), write: new Map<string, Outcomes>() };
  readonly #answered = new Map<string, boolean>();
  #hasStarted = false;
  #hasFault = false;

  add(node: string, kind: 'read' | 'write', isOk: boolean): void {
    this.#answered.set(node, isOk || this.#answered.get(node) === true);
    this.#hasStarted ||= isOk;
    if (!this.#hasStarted || this.#hasFault) return;
    const sample = this.#samples[kind].get(node) ?? { tried: 0, ok: 0 };
    this.#samples[kind].set(node, sample);
    if (sample.tried === SAMPLE.most) return;
    sample.tried++;
    if (isOk) sample.ok++;
  }

  noteFault(): void {
    this.#hasFault = true;
  }

  /** The nodes that must serve reads in the end too. If only one served them, that may have gone with its role. */
  readers(): string[] {
    const readers = this.#serving('read');
    return readers.length > 1 ? readers : [];
  }

  /** The nodes that must recover for such operations: all, if all served them. Otherwise a failover may change which do. */
  alike(kind: 'read' | 'write'): string[] {
    const serving = this.#serving(kind);
    const tried = [...this.#samples[kind].values()].filter((sample) => sample.tried >= SAMPLE.least);
    return serving.length > 1 && serving.length === tried.length ? serving : [];
  }

  /** The nodes whose clients never had an operation succeed. */
  unreached(): string[] {
    return [...this.#answered].flatMap(([node, hasAnswered]) => (hasAnswered ? [] : [node])).sort();
  }

  #serving(kind: 'read' | 'write'): string[] {
    return [...this.#samples[kind]]
      .filter(([, { tried, ok }]) => tried >= SAMPLE.least && ok > (2 / 3) * tried)
      .map(([node]) => node)
      .sort();
  }
}
