import type { CommandContext } from '../context.ts';

/**
 * Explains why a prefix with `*` finds nothing. Unlike in Redis, `*` is not a wildcard, because a key may contain that
 * character.
 */
export function hintAtWildcard(context: CommandContext, prefix: string | undefined): void {
  if (prefix?.includes('*') !== true || context.printer().json) return;
  context.stderr.write(
    'hint: * is not a wildcard; give only the beginning of the keys, such as users/. `list` alone shows all keys\n',
  );
}
