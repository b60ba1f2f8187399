import { readFileSync } from 'node:fs';
import { fileURLToPath } from 'node:url';

import { codeSpans } from '@seaworthy/test-support';
import { format, resolveConfig } from 'prettier';
import { expect } from 'vitest';

/**
 * A placeholder in a generated row for text that cannot be derived from the code. The page's test fails until it is
 * replaced.
 */
export const UNWRITTEN = 'DESCRIBE THIS';

export interface Table {
  /** The nearest heading above the table. */
  readonly section: string;
  header: string[];
  rows: string[][];
}

export const code = (text: string): string => `\`${text}\``;

/** The tables of a Markdown file. A test rewrites their rows from the code, and compares the result with the file. */
export class PageTables {
  readonly #file: string;
  readonly #parts: (string | (Table & { readonly alignment: string[] }))[];

  /** @param path relative to the root of the repository. */
  constructor(path: string) {
    this.#file = fileURLToPath(new URL(`../../../${path}`, import.meta.url));
    let section = '';
    this.#parts = readFileSync(this.#file, 'utf8')
      .split(/^((?:\|.*\n)+)/m)
      .map((text) => {
        section = text.match(/(?<=^##+ ).*/gm)?.at(-1) ?? section;
        if (!text.startsWith('|')) return text;
        const lines = text.trimEnd().split('\n');
        const [header = [], alignment = [], ...rows] = lines.map((line) =>
          line.split(/ *(?<!\\)\| */).slice(1, -1),
        );
        return { section, header, alignment, rows };
      });
  }

  /** The tables whose first column is `column`, in the whole page or in one section. */
  all(column: string, section?: string): Table[] {
    return this.#parts
      .filter((part) => typeof part !== 'string')
      .filter((table) => table.header[0] === column && (section === undefined || table.section === section));
  }

  first(column: string, section?: string): Table {
    const [table] = this.all(column, section);
    if (table === undefined)
      throw new Error(`${section ?? this.#file} has no table with the column "${column}"`);
    return table;
  }

  /** Fails if the file differs from the tables. Under `vitest --update`, it rewrites the file instead. */
  async expectUpToDate(): Promise<void> {
    const parts = this.#parts.map((part) => {
      if (typeof part === 'string') return part;
      const alignment = part.header.map((_, at) => part.alignment[at] ?? '-');
      return [part.header, alignment, ...part.rows].map((cells) => `| ${cells.join(' | ')} |\n`).join('');
    });
    const text = await format(parts.join(''), { ...(await resolveConfig(this.#file)), parser: 'markdown' });
    await expect(text, 'run `npm run generate`').toMatchFileSnapshot(this.#file);
    expect(
      text.split('\n').filter((line) => line.includes(UNWRITTEN)),
      this.#file,
    ).toEqual([]);
  }
}

/**
 * Makes the first column of `tables` list each of `names` once. Existing rows keep their position and their text, and a
 * new name gets a row in the last table. `nameOf` extracts the name from a code span that also shows arguments.
 */
export function listNames(
  tables: readonly Table[],
  names: Iterable<string>,
  nameOf = (span: string): string => span,
): void {
  const unlisted = new Set(names);
  for (const table of tables)
    table.rows = table.rows.flatMap(([first, ...rest]) => {
      const kept = codeSpans(first).filter((span) => unlisted.delete(nameOf(span)));
      return kept.length === 0 ? [] : [[kept.map(code).join(', '), ...rest]];
    });
  const last = tables.at(-1);
  for (const name of unlisted) {
    if (last === undefined) throw new Error(`the page has no table for ${name}`);
    last.rows.push([code(name), ...last.header.slice(1).map(() => UNWRITTEN)]);
  }
}

/** Formats `names` as code spans, in the order that they have in `cell`. New names come last. */
export function inOrderOf(cell: string | undefined, names: readonly string[]): string[] {
  return [...new Set([...codeSpans(cell).filter((name) => names.includes(name)), ...names])].map(code);
}
