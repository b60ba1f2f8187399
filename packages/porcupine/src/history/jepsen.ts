import { EdnSplitter } from './edn-scan.ts';
import { readEdnMap } from './edn-read.ts';
import type { Edn, EdnField } from './edn-read.ts';
import type { RawEvent } from './event.ts';
import { IndependentKeys } from './independent.ts';
import type { TextParser } from './lines.ts';
import { placeAfter } from './place.ts';

type Fields = ReadonlyMap<string, EdnField>;
/** What an event is made of, before it is validated. */
export type RawFields = Record<string, unknown>;

/**
 * Histories as Jepsen stores them: `{:process 0, :type :invoke, :f :read, :value nil}`, one map after another or all
 * in one vector or list, with tags such as `#jepsen.history.Op` or without.
 *
 * - Keys stand in `:key`, or before the value, `:value [key value]`, as Jepsen's independent workloads have it. The
 *   first invocation tells whether they do.
 * - `:fail` means that the operation did not happen. A compare-and-set that is `:ok` has won.
 */
export function jepsenParser(emit: (event: RawEvent) => void, limit: number, isKeyless = false): TextParser {
  const independent = new IndependentKeys({ expected: ':value to be [key value]', isKeyless });
  return ednParser(emit, limit, (fields, raw) => {
    const event = toFields(fields);
    return toOperation(event, independent, raw);
  });
}

/** Takes the key out of the value, and the answer of a compare-and-set out of its type. */
export function toOperation(
  event: RawFields,
  independent: IndependentKeys,
  raw: Pick<RawEvent, 'line' | 'locate'>,
): RawFields {
  const separated = independent.separate(event, raw);
  const hasWon = separated['f'] === 'cas' && separated['type'] === 'ok' && separated['value'] !== false;
  return hasWon ? { ...separated, value: true } : separated;
}

/** Maps of EDN as events, made of their fields by `convert`. */
export function ednParser(
  emit: (event: RawEvent) => void,
  limit: number,
  convert: (fields: Fields, raw: Pick<RawEvent, 'line' | 'locate'>) => RawFields,
): TextParser {
  return new EdnSplitter((text, start) => {
    const fields = readEdnMap(text, start);
    const locate = (field?: string) => {
      const offset = field === undefined ? undefined : fields.get(field)?.at;
      return offset === undefined ? start : placeAfter(start, text, offset);
    };
    const raw = { line: start.line, locate };
    emit({ ...raw, value: convert(fields, raw) });
  }, limit);
}

/** The fields of an event, with the words of Jepsen without their colons. */
export function toFields(fields: Fields): RawFields {
  const event: RawFields = {};
  for (const [name, { value }] of fields) event[name] = value;
  for (const name of ['process', 'type', 'f'] as const) event[name] = word(fields.get(name)?.value);
  if (event['process'] === 'nemesis') event['f'] ??= 'nemesis';
  for (const [name, { fault }] of fields) if (fault !== undefined && isNeeded(name, event)) throw fault;
  return event;
}

/** Whether a field has a say in the verdict. What a fault did, or why an operation failed, has none. */
function isNeeded(name: string, { process, type }: RawFields): boolean {
  if (['process', 'type', 'f', 'index', 'time'].includes(name)) return true;
  if (process === 'nemesis' || type === 'fail' || type === 'info')
    return name === 'key' && process !== 'nemesis';
  return ['key', 'value', 'current', 'owner'].includes(name);
}

function word(value: Edn | undefined): Edn | undefined {
  return typeof value === 'string' && value.startsWith(':') ? value.slice(1) : value;
}
