import { readFileSync } from 'node:fs';

/** A page of the manual, or a section of one, for tests that compare it with the code. */
export class ManualPage {
  readonly text: string;

  private constructor(text: string) {
    this.text = text;
  }

  /** @param path relative to `docs/`. */
  static read(path: string): ManualPage {
    return new ManualPage(readFileSync(new URL(`../../../docs/${path}`, import.meta.url), 'utf8'));
  }

  /** The text under a heading of the second level, with its subsections. */
  section(heading: string): ManualPage {
    const found = this.text.split(/^## /m).find((part) => part.startsWith(`${heading}\n`));
    if (found === undefined) throw new Error(`the page has no section "${heading}"`);
    return new ManualPage(found);
  }

  /** The cells of all tables, without their header rows. */
  rows(): string[][] {
    const tables = this.text.match(/^(?:\|.*\n)+/gm) ?? [];
    const lines = tables.flatMap((table) => table.trimEnd().split('\n').slice(2));
    return lines.map((line) => line.split(/ *(?<!\\)\| */).slice(1, -1));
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
export function codeSpans(markdown: string): string[] {
  return [...markdown.matchAll(/`([^`]+)`/g)].map(([, code = '']) => code);
}
