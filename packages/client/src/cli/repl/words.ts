import { UsageError } from '../io.ts';
import { printable } from '../../text/safe-text.ts';

const ESCAPES: Readonly<Record<string, string>> = {
  n: '\n',
  t: '\t',
  r: '\r',
  '0': '\0',
  '\\': '\\',
  '"': '"',
};
/** Only ASCII whitespace separates words. A no-break space is part of a value. */
const BLANK = /[ \t\r\n\f\v]/;
/** The beginning of a Windows path: a drive, a server, a variable, or dots. */
const WINDOWS_PATH = /(?:\b[A-Za-z]:|^\\|%\w+%|^\.\.?)\\/;
const ADVICE = "put it in '…' to keep every character";

interface Word {
  readonly text: string;
  readonly end: number;
}

/**
 * Splits a line into words at whitespace. A JSON object or array, and text in `'…'`, are taken literally. Within `"…"`,
 * the escapes \n \t \r \0 \\ \" are recognized. Elsewhere a backslash escapes whitespace, a quotation mark or a
 * backslash, and is literal before any other character. An ambiguous word is refused, unless a shell's interpretation
 * is probably the intended one; the word is then reported to `warn`.
 */
export function splitWords(line: string, warn: (message: string) => void = () => undefined): string[] {
  const words: string[] = [];
  for (let at = 0; at < line.length;) {
    if (BLANK.test(line.charAt(at))) {
      at++;
      continue;
    }
    const { text, end } = readJson(line, at) ?? readWord(line, at, warn);
    words.push(text);
    at = end;
  }
  return words;
}

function endsWord(line: string, at: number): boolean {
  return at === line.length || BLANK.test(line.charAt(at));
}

function readJson(line: string, start: number): Word | undefined {
  if (!'{['.includes(line.charAt(start))) return undefined;
  let [end, depth, inString] = [start, 0, false];
  do {
    const character = line.charAt(end++);
    if (character === '"') inString = !inString;
    else if (inString) end += character === '\\' ? 1 : 0;
    else if ('{['.includes(character)) depth++;
    else if ('}]'.includes(character)) depth--;
  } while (depth > 0 && end < line.length);
  const text = line.slice(start, end);
  try {
    JSON.parse(text);
  } catch {
    return undefined;
  }
  return endsWord(line, end) ? { text, end } : undefined;
}

function readWord(line: string, start: number, warn: (message: string) => void): Word {
  let text = '';
  let end = start;
  /** The characters that are neither quoted nor escaped. */
  let bare = '';
  let escaped = '';
  let isQuoted = false;
  let isDoubtful = false;
  while (!endsWord(line, end)) {
    const [character, next] = [line.charAt(end), line.charAt(end + 1)];
    if (character === "'" || character === '"') {
      const quoted = readQuoted(line, end, character);
      isDoubtful ||= hasOtherReading(line, end, quoted);
      text += quoted.text;
      end = quoted.end;
      isQuoted = true;
    } else if (character === '\\' && next === '') {
      throw new UsageError(`backslash at the end of the line; ${ADVICE}`);
    } else if (character === '\\' && (BLANK.test(next) || `'"\\`.includes(next))) {
      text += next;
      escaped += next;
      end += 2;
    } else {
      text += character;
      bare += character;
      end++;
    }
  }
  const typed = line.slice(start, end);
  const isPartlyQuoted = isQuoted && bare !== '' && !/^--[\w-]+=$/.test(bare);
  if (bare.includes('\\') && escaped !== '')
    throw new UsageError(`some backslashes of ${typed} would be dropped; ${ADVICE}`);
  if (isPartlyQuoted && /[{[<]/.test(text))
    throw new UsageError(`the quotation marks of ${typed} would be dropped; ${ADVICE}`);
  if (isPartlyQuoted || isDoubtful || escaped.includes('\\'))
    warn(printable(`${typed} is read as ${text}; ${ADVICE}`));
  return { text, end };
}

/**
 * Whether a quoted part is ambiguous. It may be a Windows path whose backslashes were read as escapes, or it may end in
 * a doubled quotation mark, which is an escape in SQL.
 */
function hasOtherReading(line: string, start: number, { text, end }: Word): boolean {
  const typed = line.slice(start + 1, end - 1);
  const hasControlEscape = typed !== text && /\\[ntr0]/.test(typed.replaceAll('\\\\', ''));
  return line[end] === line[start] || (hasControlEscape && WINDOWS_PATH.test(typed));
}

function readQuoted(line: string, start: number, quote: string): Word {
  if (/^"[A-Za-z]:\\[^\\"]/.test(line.slice(start, start + 5)))
    throw new UsageError(`within "…" the backslashes of a Windows path are escapes; ${ADVICE}`);
  let text = '';
  for (let at = start + 1; at < line.length; at++) {
    const character = line[at] as string;
    if (character === quote) return { text, end: at + 1 };
    if (character !== '\\' || quote === "'") {
      text += character;
      continue;
    }
    const escaped = line[++at];
    if (escaped === undefined) break;
    const meaning = ESCAPES[escaped];
    if (meaning === undefined)
      throw new UsageError(`\\${escaped} is not supported within "…"; use \\n \\t \\r \\0 \\\\ \\"`);
    text += meaning;
  }
  throw new UsageError(`unclosed quotation mark ${quote}`);
}
