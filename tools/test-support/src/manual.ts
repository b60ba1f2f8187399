import { readFileSync } from 'node:fs';

/** A page of the manual, or a section of one, for tests that compare it with the code. */
export class ManualPage {
  readonly text: string;

  private constructor(text: string) {
    this.text = text;
  }

  /** @param path relative to `docs/`. */
  static read(path: string): ManualPage {
    return ManualPage.of(readFileSync(new URL(`../../../docs/${path}`, import.meta.url), 'utf8'));
  }

  static of(markdown: string): ManualPage {
    return new ManualPage(markdown);
  }

  /** The text under a second-level heading, including its subsections. */
  section(heading: string): ManualPage {
    const found = this.text.split(/^## /m).find((part) => part.startsWith(`${heading}\n`));
    if (found === undefined) throw new Error(`the page has no section "${heading}"`);
    return new ManualPage(found);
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

/** The texts between backticks. */
export function codeSpans(markdown = ''): string[] {
  return [...markdown.matchAll(/`([^`]+)`/g)].map(([, code = '']) => code);
}
