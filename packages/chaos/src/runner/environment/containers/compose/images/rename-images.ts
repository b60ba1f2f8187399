const ARGUMENT = /^\s*ARG\s+(.*)/i;
const FROM = /^(\s*FROM\s+(?:--\S+\s+)*)(\S+)(?:\s+AS\s+(\S+))?/i;
const SOURCE = /(?<=(?:--|--mount=|--mount=\S*,)from=)[^\s,]+/g;
/** An instruction, with the lines that continue it. */
const INSTRUCTION = /^[ \t]*(?:ARG|FROM|COPY|RUN)\b(?:.*\\[ \t]*\r?\n)*.*/gim;

/**
 * Returns the Dockerfile with `rename` applied to every image that it builds on or copies from. `args` are the build
 * arguments.
 */
export function renameImages(
  dockerfile: string,
  args: Readonly<Record<string, unknown>>,
  rename: (image: string) => string | undefined,
): string {
  const variables = new Map<string, string>();
  const stages: (string | undefined)[] = [];
  const expand = (word: string): string =>
    word
      .replaceAll(/["']/g, '')
      .replaceAll(
        /\$(\w+)|\$\{(\w+)(?::?([-+])([^}]*))?\}/g,
        (_, bare?: string, name?: string, sign?: string, other: string = '') => {
          const value = variables.get(bare ?? name ?? '') ?? '';
          return sign === '+' ? value && other : value || other;
        },
      );
  const renamed = (word: string): string =>
    (stages.includes(expand(word).toLowerCase()) ? undefined : rename(expand(word))) ?? word;
  return dockerfile.replaceAll(INSTRUCTION, (instruction) => {
    const line = instruction.replaceAll(/\\[ \t]*\r?\n/g, '');
    // Only the arguments before the first stage apply to FROM.
    const declared = stages.length === 0 ? (ARGUMENT.exec(line)?.[1] ?? '') : '';
    for (const [, name = '', fallback = ''] of declared.matchAll(/(\w+)(?:=(\S*))?/g))
      variables.set(name, String((args[name] as string | undefined) ?? expand(fallback)));
    const [, head = '', image, stage] = FROM.exec(line) ?? [];
    if (image === undefined) return instruction.replaceAll(SOURCE, renamed);
    const other = renamed(image);
    stages.push(stage?.toLowerCase());
    return other === image ? instruction : `${head}${other}${line.slice(head.length + image.length)}`;
  });
}
