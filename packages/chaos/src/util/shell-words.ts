/** A word of a command line that is printed for the user's shell. */
export function quoteForShell(word: string): string {
  // cmd.exe knows no single quotes.
  if (process.platform === 'win32')
    return /^[\w.:/\\=+-]+$/.test(word) ? word : `"${word.replaceAll('"', '""')}"`;
  return /^[\w.,:/=@%+-]+$/.test(word) ? word : `'${word.replaceAll("'", `'\\''`)}'`;
}

/** The words of a line that `quoteForShell` has quoted, on any platform. */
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
