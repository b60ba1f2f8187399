import { EdnSplitter } from './edn-scan.ts';
import { readEdnMap } from './edn-read.ts';
import type { Edn, EdnField } from './edn-read.ts';
import type { RawEvent } from './event.ts';
import { IndependentKeys } from './independent.ts';
import type { TextParser } from './lines.ts';
import { placeAfter } from './place.ts';

type Fields = ReadonlyMap<string, EdnField>;
/** The fields of an event, before they are validated. */
export type RawFields = Record<string, unknown>;

/**
 * Reads histories as Jepsen stores them: `{:process 0, :type :invoke, :f :read, :value nil}`. The maps follow one
 * another or are all in one vector or list, and may have tags such as `#jepsen.history.Op`.
 *
 * - A key is either in `:key`, or in the value as `:value [key value]`, as in Jepsen's independent workloads. The first
 * invocation determines whether values contain keys.
 * - `:fail` means that the operation did not happen. A compare-and-set that is `:ok` has succeeded.
 *
 * @param inspect sees each event before its key is extracted, and may refuse it.
 */
export function jepsenParser(
  emit: (event: RawEvent) => void,
  limit: number,
  isKeyless = false,
  inspect?: (event: RawFields, raw: Pick<RawEvent, 'line' | 'locate'>) => void,
): TextParser {
  const independent = new IndependentKeys({ expected: ':value to be [key value]', isKeyless });
  return ednParser(emit, limit, (fields, raw) => {
    const event = toFields(fields);
    inspect?.(event, raw);
    return toOperation(event, independent, raw);
  });
}

/** Extracts the key from the value, and derives the result of a compare-and-set from the type of its event. */
export function toOperation(
  event: RawFields,
  independent: IndependentKeys,
  raw: Pick<RawEvent, 'line' | 'locate'>,
): RawFields {
  const separated = independent.separate(event, raw);
  const hasWon = separated['f'] === 'cas' && separated['type'] === 'ok' && separated['value'] !== false;
  return hasWon ? { ...separated, value: true } : separated;
}

/** A parser that turns each EDN map into an event, using `convert`. */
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

/** The fields of an event, with the colons removed from Jepsen's keywords. */
export function toFields(fields: Fields): RawFields {
  const event: RawFields = {};
  for (const [name, { value }] of fields) event[name] = value;
  for (const name of ['process', 'type', 'f'] as const) event[name] = word(fields.get(name)?.value);
  if (event['process'] === 'nemesis') event['f'] ??= 'nemesis';
  for (const [name, { fault }] of fields) if (fault !== undefined && isNeeded(name, event)) throw fault;
  return event;
}

/**
 * Whether a field can affect the verdict. The details of a nemesis event cannot, and neither can the result of an
 * operation that ended as `fail` or `info`.
 */
function isNeeded(name: string, { process, type }: RawFields): boolean {
  if (['process', 'type', 'f', 'index', 'time'].includes(name)) return true;
  if (process === 'nemesis' || type === 'fail' || type === 'info')
    return name === 'key' && process !== 'nemesis';
  return ['key', 'value', 'current', 'owner'].includes(name);
}

function word(value: Edn | undefined): Edn | undefined {
  return typeof value === 'string' && value.startsWith(':') ? value.slice(1) : value;
}
