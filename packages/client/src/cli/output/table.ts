/**
 * Formats aligned columns under their names. If a row has fewer cells than there are columns, its last cell is free
 * text and does not affect the column widths.
 */
export function table(names: readonly string[], rows: readonly (readonly string[])[]): string {
  const all = [names.map((name) => name.toUpperCase()), ...rows];
  const widths = names.map((_, column) => {
    const cells = all.filter((row) => row.length === names.length || column < row.length - 1);
    return Math.max(...cells.map((row) => (row[column] ?? '').length));
  });
  const line = (row: readonly string[]): string =>
    row
      .map((cell, column) => cell.padEnd(widths[column] ?? 0))
      .join('  ')
      .trimEnd();
  return all.map(line).join('\n');
}
