import { EtcdSnapshotError } from './etcd-snapshot-error.ts';

/** The number of names that are shown for one finding. The remaining names are only counted. */
const MAX_NAMES = 20;
const MAX_NAME_BYTES = 120;

type Subjects = Map<string, { readonly names: string[]; count: number }>;

/** Collects what the operator must know about a snapshot, so that one run reports every problem. */
export class Findings {
  readonly #warnings: Subjects = new Map();
  readonly #obstacles: Subjects = new Map();

  get warnings(): readonly string[] {
    return linesOf(this.#warnings);
  }

  /** Records a warning. `name` is the key, lease or user that the warning applies to. */
  warn(what: string, name?: string): void {
    add(this.#warnings, what, name);
  }

  /** Notes something that cannot be restored. */
  refuse(what: string, name: string): void {
    add(this.#obstacles, what, name);
  }

  throwIfRefused(): void {
    if (this.#obstacles.size === 0) return;
    const heading =
      "etcd's snapshot contains data that cannot be restored. Change the following in etcd, and take another snapshot:";
    throw new EtcdSnapshotError([heading, ...linesOf(this.#obstacles)].join('\n  '));
  }
}

/** Formats a key or name for a terminal, shortened and without control characters. */
export function quoted(name: Uint8Array): string {
  const text = JSON.stringify(Buffer.from(name.subarray(0, MAX_NAME_BYTES)).toString('utf8'));
  return text.replace(/\p{Cc}/gu, '\ufffd') + (name.length > MAX_NAME_BYTES ? '…' : '');
}

function add(subjects: Subjects, what: string, name: string | undefined): void {
  const found = subjects.get(what) ?? { names: [], count: 0 };
  subjects.set(what, found);
  if (name !== undefined && ++found.count <= MAX_NAMES) found.names.push(name);
}

function linesOf(subjects: Subjects): readonly string[] {
  return [...subjects].map(([what, { names, count }]) => {
    const more = count > names.length ? ` and ${count - names.length} more` : '';
    return count === 0 ? what : `${what}: ${names.join(', ')}${more}`;
  });
}
