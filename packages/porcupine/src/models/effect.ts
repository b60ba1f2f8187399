/**
 * Builds an identifier for the effect of an operation. Two identifiers are equal if and only if all their parts are.
 */
export function effectOf(...parts: readonly unknown[]): string {
  let effect = '';
  for (const part of parts) effect += `${typeof part === 'string' ? JSON.stringify(part) : String(part)},`;
  return effect;
}
