import { invalidArgument } from '../errors.ts';

export function checkName(name: unknown, of: string): void {
  if (typeof name !== 'string' || name === '')
    throw invalidArgument(`expected the name of ${of} to be a string that is not empty`);
}
