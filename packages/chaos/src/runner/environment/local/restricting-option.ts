import { basename } from 'node:path';

/** With these options, Node.js refuses to load a module that the command has not allowed. */
const RESTRICTION = /^--(?:permission|experimental-permission|experimental-policy)(?==|$)/;

/**
 * The option that would keep Node.js from loading a module of the runner. Only the options before the script's name
 * belong to Node.js. A restriction that this function misses, such as one inside a shell script, shows when the node
 * exits at its start.
 */
export function restrictingOption(argv: readonly string[], nodeOptions: string): string | undefined {
  const [program = '', ...words] = argv;
  const script = words.findIndex((word) => !word.startsWith('-') || word === '--');
  const isNode = /^node(js)?(\.exe)?$/i.test(basename(program));
  const own = isNode ? words.slice(0, script === -1 ? undefined : script) : [];
  return [...own, ...nodeOptions.split(/\s+/)].flatMap((word) => RESTRICTION.exec(word) ?? [])[0];
}
