/** Quotes one word of a command line that is printed for the user to paste into a shell. */
export function quoteForShell(word: string): string {
  // cmd.exe does not support single quotes.
  if (process.platform === 'win32')
    return /^[\w.:/\\=+-]+$/.test(word) ? word : `"${word.replaceAll('"', '""')}"`;
  return /^[\w.,:/=@%+-]+$/.test(word) ? word : `'${word.replaceAll("'", `'\\''`)}'`;
}

/** Splits a line whose words were quoted by `quoteForShell`, on whichever platform they were quoted. */
export function splitWords(line: string): string[] {
  const part = /'([^']*)'|"((?:[^"]|"")*)"|\\(')|([^\s'"])/g;
  return (line.match(new RegExp(`(?:${part.source})+`, 'g')) ?? []).map((word) =>
    word.replaceAll(
      part,
      (_, single?: string, double?: string, escaped?: string, plain?: string) =>
        single ?? double?.replaceAll('""', '"') ?? escaped ?? plain ?? '',
    ),
  );
}
