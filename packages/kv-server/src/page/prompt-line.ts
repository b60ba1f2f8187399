/** What can be typed at the prompt. They are named as the commands of `seaworthy`. */
export const COMMANDS = {
  get: 'get KEY [REVISION]',
  put: 'put KEY VALUE',
  append: 'append KEY VALUE',
  del: 'del KEY',
  list: 'list [PREFIX]',
} as const;
export type Command = keyof typeof COMMANDS;

/** Commands by the numbers of words that may follow them. */
const MAY_FOLLOW: Readonly<Record<Command, readonly [least: number, most: number]>> = {
  get: [1, 2],
  put: [2, 2],
  append: [2, 2],
  del: [1, 1],
  list: [0, 1],
};

/** Within "…", backslashes mean what they mean in JSON; within '…', themselves. */
const WORD = /\s*(?:("(?:[^"\\]|\\.)*")|'([^']*)'|([^\s"']+))(?=\s|$)/y;

export function isCommand(word: string): word is Command {
  return Object.hasOwn(COMMANDS, word);
}

function wordsOf(line: string): string[] {
  const words: string[] = [];
  const text = line.trim();
  for (WORD.lastIndex = 0; WORD.lastIndex < text.length;) {
    const found = WORD.exec(text);
    if (found === null) throw new Error('Put "quotation marks" around words with blanks or quotation marks.');
    const [, quoted, plain, bare] = found;
    words.push(quoted === undefined ? (plain ?? bare ?? '') : (JSON.parse(quoted) as string));
  }
  return words;
}

/** Takes a line apart; throws in words what is wrong with it. */
export function readLine(line: string): readonly [command: Command, ...words: readonly string[]] {
  const [command = '', ...words] = wordsOf(line);
  if (!isCommand(command)) throw new Error(`Try one of these: ${Object.values(COMMANDS).join('; ')}.`);
  const [least, most] = MAY_FOLLOW[command];
  if (words.length < least || words.length > most) throw new Error(`Type it as ${COMMANDS[command]}.`);
  return [command, ...words];
}

/** A word as it can be typed. */
export function typed(word: string): string {
  return /^[^\s"'\\]+$/.test(word) ? word : JSON.stringify(word);
}
