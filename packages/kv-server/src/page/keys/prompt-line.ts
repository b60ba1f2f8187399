import { encode, type Bytes } from './bytes.ts';
import { keyText, quoted, unescaped } from './escapes.ts';

/** The prompt's commands, named like those of `seaworthy`. */
export const COMMANDS = {
  get: 'get KEY [REVISION]',
  put: 'put KEY VALUE',
  append: 'append KEY VALUE',
  del: 'del KEY',
  list: 'list [PREFIX]',
} as const;
export type Command = keyof typeof COMMANDS;

/** The minimum and maximum number of arguments of each command. */
const MAY_FOLLOW: Readonly<Record<Command, readonly [least: number, most: number]>> = {
  get: [1, 2],
  put: [2, 2],
  append: [2, 2],
  del: [1, 1],
  list: [0, 1],
};

/**
 * Matches one word. Within "…", a backslash starts a JSON escape, and `\xff` is a byte. Within '…', backslashes are
 * literal.
 */
const WORD = /\s*(?:"((?:[^"\\]|\\.)*)"|'([^']*)'|([^\s"']+))(?=\s|$)/y;

export function isCommand(word: string): word is Command {
  return Object.hasOwn(COMMANDS, word);
}

function wordsOf(line: string): Bytes[] {
  const words: Bytes[] = [];
  const text = line.trim();
  for (WORD.lastIndex = 0; WORD.lastIndex < text.length;) {
    const found = WORD.exec(text);
    if (found === null) throw new Error('Put "quotation marks" around words with blanks or quotation marks.');
    const [, escapes, plain, bare] = found;
    words.push(escapes === undefined ? encode(plain ?? bare ?? '') : unescaped(escapes));
  }
  return words;
}

/** Parses a line. Throws an error with a message for the user. */
export function readLine(line: string): readonly [command: Command, ...words: readonly Bytes[]] {
  const [command = '', ...words] = wordsOf(line);
  if (!isCommand(command)) throw new Error(`Try one of these: ${Object.values(COMMANDS).join('; ')}.`);
  const [least, most] = MAY_FOLLOW[command];
  if (words.length < least || words.length > most) throw new Error(`Type it as ${COMMANDS[command]}.`);
  return [command, ...words];
}

/** Quotes a word if the prompt requires it. */
export function typed(word: Bytes): string {
  const text = keyText(word);
  return /^[^\s"'\\]+$/.test(text) ? text : quoted(word);
}
