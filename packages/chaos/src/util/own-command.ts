/**
 * Adapts a command line that begins with `seaworthy-chaos`, so that the user can type it into a shell. npm adds that
 * program only to the PATH of its own child processes, and the same is true under nx. The user then needs npx. Without
 * `--no-install`, npx would offer to install an unrelated package if ours is not installed.
 */
export function ownCommand(line: string): string {
  const needsNpx = Boolean(process.env['npm_command']) && line.startsWith('seaworthy-chaos ');
  return needsNpx ? `npx --no-install ${line}` : line;
}
