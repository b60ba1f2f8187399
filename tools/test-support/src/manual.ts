import { readFileSync } from 'node:fs';

/** A page of the manual, or a section of one, for tests that compare it with the code. */
export class ManualPage {
  readonly text: string;

  private constructor(text: string) {
    this.text = text;
  }

  /** @param link relative to `docs/`. With an anchor, only that section is read. */
  static read(link: string): ManualPage {
    const [path = '', anchor] = link.split('#');
    const page = ManualPage.of(readFileSync(new URL(`../../../docs/${path}`, import.meta.url), 'utf8'));
    return anchor === undefined ? page : page.#under(link, (heading) => anchorOf(heading) === anchor);
  }

  static of(markdown: string): ManualPage {
    return new ManualPage(markdown);
  }

  /** The first section with this heading, including its subsections. */
  section(heading: string): ManualPage {
    return this.#under(heading, (found) => found === heading);
  }

  #under(name: string, isWanted: (heading: string) => boolean): ManualPage {
    // Code blocks are matched too, so that a comment of a shell is not taken for a heading.
    const headings = this.text
      .matchAll(/^ *(`{3,}).*\n[^]*?^ *\1$|^(#+) (.*)$/gm)
      .flatMap(({ index, 2: marks, 3: title = '' }) =>
        marks === undefined ? [] : [{ index, level: marks.length, title }],
      )
      .toArray();
    const first = headings.find(({ title }) => isWanted(title));
    if (first === undefined) throw new Error(`the manual has no section "${name}"`);
    const next = headings.find(({ index, level }) => index > first.index && level <= first.level);
    return new ManualPage(this.text.slice(first.index, next?.index));
  }

  /**
   * The rows of all tables, without their header rows. If `columns` are given, only tables whose header begins with
   * those columns are included.
   */
  rows(...columns: readonly string[]): string[][] {
    return (this.text.match(/^(?:\|.*\n)+/gm) ?? []).flatMap((table) => {
      const lines = table.trimEnd().split('\n');
      const [header = [], , ...rows] = lines.map((line) => line.split(/ *(?<!\\)\| */).slice(1, -1));
      return columns.every((column, at) => header[at] === column) ? rows : [];
    });
  }

  /** The code spans in the first column of all tables, sorted. */
  names(): string[] {
    return this.rows()
      .flatMap(([first = '']) => codeSpans(first))
      .sort();
  }

  /** The fenced code blocks of a language. */
  blocks(language: string): string[] {
    const fenced = new RegExp(`^\`\`\`${language}\\n([^]*?)^\`\`\``, 'gm');
    return [...this.text.matchAll(fenced)].map(([, code = '']) => code);
  }
}

/** The anchor that GitHub gives a heading, unless an earlier heading of the page has the same one. */
export function anchorOf(heading: string): string {
  const text = heading.replaceAll(/\]\([^)]*\)/g, '').toLowerCase();
  return text.replaceAll(/[^\p{L}\p{N} _-]/gu, '').replaceAll(' ', '-');
}

/** The texts between backticks. */
export function codeSpans(markdown = ''): string[] {
  return [...markdown.matchAll(/`([^`]+)`/g)].map(([, code = '']) => code);
}
