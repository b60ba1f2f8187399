/** Each export, command and route, with its members, flags or parameters. */
export type Names = ReadonlyMap<string, readonly string[]>;

/** Writes one sorted line for each entry, such as `command seaworthy get: --raw --revision`. */
export function formatNames(names: Names): string {
  const lines = [...names].map(([owner, members]) => [`${owner}:`, ...new Set(members.toSorted())].join(' '));
  return `${lines.sort().join('\n')}\n`;
}

/** The names in a formatted list that are missing from `current`. */
export function missingNames(list: string, current: Names): string[] {
  return list
    .trimEnd()
    .split('\n')
    .flatMap((line) => {
      const [owner = '', members = ''] = line.split(/:(?: |$)/);
      const found = current.get(owner);
      if (found === undefined) return [owner];
      return (members.match(/\S+/g) ?? [])
        .filter((name) => !found.includes(name))
        .map((name) => `${owner}: ${name}`);
    });
}
