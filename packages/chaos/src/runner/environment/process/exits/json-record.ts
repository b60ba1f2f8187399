// Makes the error records of JSON loggers readable. Such a logger writes so many fields before the message that a
// truncated quote would miss it, and it writes the stack trace inside a string.

const MAX_LENGTH = 65_536;
/** Pino and Bunyan write levels as numbers, and MongoDB as letters. */
const LEVEL =
  /"(?:level|levelname|severity|lvl|log\.level|s)": ?(?:"(err|E"|fatal|F"|d?panic|crit)|([56]0)\b)/i;
const MESSAGE = /^(?:msg|message|err|error|reason)$/;
const STACK = /^(?:stack|stack_?trace|exception|exc_info)$/;
const ROUTINE = /^(?:level|levelname|severity|lvl|s|t|ts|@?time(?:stamp)?|pid|hostname|v)$/;

/**
 * Converts a JSON error record into lines of text: first its level, message and other fields, then its stack trace. Any
 * other line is returned unchanged.
 */
export function unfoldRecord(line: string): string[] {
  const level = line.startsWith('{') && line.length <= MAX_LENGTH ? LEVEL.exec(line) : null;
  if (level === null) return [line];
  try {
    const fields = fieldsOf(JSON.parse(line) as object);
    const textsOf = (name: RegExp): string[] =>
      fields.flatMap(([key, value]) => (name.test(key) && typeof value === 'string' ? [value] : []));
    const others = fields
      .filter(([key, value]) => !ROUTINE.test(key) && !isText(key, value))
      .map(([key, value]) => ` ${key}=${JSON.stringify(value)}`);
    const label = /^[e5]/i.test(level[1] ?? level[2] ?? '') ? 'ERROR' : 'FATAL';
    const head = `${label} ${[...new Set(textsOf(MESSAGE))].join(': ')}${others.join('')}`;
    return [head, ...textsOf(STACK)].join('\n').split('\n');
  } catch {
    return [line];
  }
}

function isText(key: string, value: unknown): boolean {
  return typeof value === 'string' && (MESSAGE.test(key) || STACK.test(key));
}

/** The record's own fields, then those of the error objects in it. */
function fieldsOf(record: object): [string, unknown][] {
  const isNested = ([key, value]: [string, unknown]): boolean =>
    /^(?:err|error|fields|attr)$/.test(key) && typeof value === 'object' && value !== null;
  const fields: [string, unknown][] = Object.entries(record);
  return [
    ...fields.filter((field) => !isNested(field)),
    ...fields.filter(isNested).flatMap(([, value]) => Object.entries(value as object)),
  ];
}
