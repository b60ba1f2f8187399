import { InvalidArgumentError } from 'commander';

/** Parses a whole number that is 0 or greater. */
export function parseWhole(text: string): number {
  const number = Number(text);
  if (!/^\d+$/.test(text) || !Number.isSafeInteger(number))
    throw new InvalidArgumentError('Expected a whole number from 0.');
  return number;
}

/** Parses a whole number that is 1 or greater. */
export function parsePositive(text: string): number {
  const number = /^\d+$/.test(text) ? Number(text) : 0;
  if (number < 1 || !Number.isSafeInteger(number))
    throw new InvalidArgumentError('Expected a whole number from 1.');
  return number;
}

/** Reads a whole number, which may be below 0. */
export function parseInteger(text: string): number {
  const number = Number(text);
  if (!/^[+-]?\d+$/.test(text) || !Number.isSafeInteger(number))
    throw new InvalidArgumentError('Expected a whole number.');
  return number === 0 ? 0 : number;
}
