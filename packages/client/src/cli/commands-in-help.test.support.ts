import { runProgram } from './run-program.test.support.ts';

async function helpOf(path: readonly string[]): Promise<string> {
  return (await runProgram({ args: [...path, '--help'] })).stdout;
}

function flagsIn(help: string): string[] {
  const flags = [...help.matchAll(/^ {2}(?:-\w, )?(--[a-z-]+)/gm)].map(([, flag = '']) => flag);
  return flags.filter((flag) => flag !== '--help').sort();
}

/**
 * The flags of every command below `path`, keyed by the command's words. A group without flags, such as `member`, is
 * left out.
 */
export async function commandsOf(path: readonly string[] = []): Promise<[string, string[]][]> {
  const [own = '', listing = ''] = (await helpOf(path)).split(/^Commands:$/m);
  const flags = flagsIn(own.split(/^Global Options:$/m)[0] ?? '');
  const names = [...(listing.split('\n\n')[0] ?? '').matchAll(/^ {2}(?!help )([a-z-]+)/gm)];
  const found: [string, string[]][] = names.length === 0 || flags.length > 0 ? [[path.join(' '), flags]] : [];
  for (const [, name = ''] of names) found.push(...(await commandsOf([...path, name])));
  return found;
}
