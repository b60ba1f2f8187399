import { clip, digits, duration, key, visible } from '@seaworthy/porcupine/page';
import type { Operation } from './model.ts';
import { describeSteps } from './steps.ts';

export { clip, count, duration, key, moment, plural, visible } from '@seaworthy/porcupine/page';

/** Makes invisible characters visible, but keeps tabs, because stack traces are indented with them. */
export function logLine(line: string): string {
  return line.split('\t').map(visible).join('\t');
}

export function milliseconds(number: number): string {
  return duration(number * 1e6);
}

/** A signed offset in milliseconds. */
export function offset(ms: number): string {
  const text = Math.abs(ms) < 1000 ? `${digits(ms)} ms` : `${digits(ms / 1000)} s`;
  return ms > 0 ? `+${text}` : text.replace('-', '−');
}

export function value(given: Operation['value'] | undefined): string {
  if (given === undefined) return '';
  if (given === null) return 'nothing';
  return typeof given === 'number' ? String(given) : clipMiddle(visible(JSON.stringify(given)), 96);
}

/**
 * Shortens a text by cutting out its middle. The end is kept, because lists and appended texts usually differ in their
 * last part.
 */
export function clipMiddle(text: string, length: number): string {
  const head = Math.floor(length / 2);
  return text.length <= length ? text : `${text.slice(0, head)}…${text.slice(head + 1 - length)}`;
}

/**
 * Formats a list, showing only its two ends, the elements that are in `words`, and the neighbours of these elements.
 */
export function listAround(list: readonly Operation['value'][], words: readonly string[]): string {
  const texts = list.map((element) => (typeof element === 'string' ? element : JSON.stringify(element)));
  const places = [
    0,
    list.length - 1,
    ...words.flatMap((word) => [texts.indexOf(word), texts.lastIndexOf(word)]),
  ];
  const isShown = (at: number): boolean => places.some((place) => place >= 0 && Math.abs(place - at) <= 1);
  const parts = list.flatMap((element, at) =>
    isShown(at) ? [value(element)] : isShown(at - 1) ? ['…'] : [],
  );
  return `[${parts.join(', ')}]`;
}

/** The argument of an operation. For a `cas`, it is `expected → new`. */
export function argument({ f, value: given }: Operation): string {
  if (f !== 'cas' || !Array.isArray(given)) return value(given);
  return given.map((part: Operation['value']) => value(part)).join(' → ');
}

/** A compact form of an operation: `get k1 → 5`, `put k1 = 5`, `cas k1 3 → 5 refused`. */
export function summary(operation: Operation): string {
  if (operation.text !== undefined && operation.text !== '') return clip(visible(operation.text), 200);
  const steps = describeSteps(operation);
  if (steps !== undefined) return clip(`T${operation.index}: ${steps.join('; ')}`, 200);
  // Label a numeric key, because it could otherwise be mistaken for one of the values.
  const named = /^\d+$/.test(operation.key) ? `(key ${operation.key})` : key(operation.key);
  const name = operation.key === '' ? visible(operation.f) : `${visible(operation.f)} ${named}`;
  const { outcome } = operation;
  switch (operation.f) {
    case 'read':
    case 'get':
      return outcome === 'ok' ? `${name} → ${value(operation.result)}` : `${name} → ?`;
    case 'write':
    case 'put':
      return `${name} = ${value(operation.value)}`;
    case 'append':
      return `${name} + ${value(operation.value)}`;
    case 'delete':
      return name;
    case 'cas':
      return `${name} ${argument(operation)}${outcome === 'ok' ? (operation.result === true ? ' ✓' : ' refused') : ''}`;
    default:
      return `${name}${askedOf(operation)}${hasOwnResult(operation) ? ` → ${value(operation.result)}` : ''}`;
  }
}

function askedOf({ value: given }: Operation): string {
  if (given === null) return '';
  return `: ${typeof given === 'string' ? visible(given) : value(given)}`;
}

/** Whether an operation answered something other than its argument. */
export function hasOwnResult({ outcome: ended, value: given, result }: Operation): boolean {
  return ended === 'ok' && result !== null && JSON.stringify(result) !== JSON.stringify(given);
}

/** The outcome of an operation, in words. */
export function outcome(operation: Operation): string {
  if (!operation.completed) return 'info: indeterminate, not completed before the run ended';
  switch (operation.outcome) {
    case 'ok':
      return 'ok';
    case 'fail':
      return 'fail: certainly did not happen';
    case 'info':
      return 'info: indeterminate, may or may not have happened';
  }
}
