// Answers are represented as strings, which the model and the clients build in the same way. A refusal is represented
// by its error code.
import type { Permission } from './request.ts';
import type { Item } from './state.ts';

/** Builds a successful answer. */
export function ok(...parts: readonly (string | number | boolean | null)[]): string {
  return ['ok', ...parts].map(String).join(' ');
}

export function isOk(answer: string): boolean {
  return answer.startsWith('ok');
}

export function list(parts: readonly (string | number)[]): string {
  return `[${parts.join(', ')}]`;
}

export function describeItem(key: string, { value, lease }: Item): string {
  return `${key}=${value}${lease === 0 ? '' : `@${lease}`}`;
}

export function describeUser(name: string, roles: readonly string[], hasPassword: boolean): string {
  return `${name} ${list(roles)}${hasPassword ? ' with a password' : ''}`;
}

export function describeRole(name: string, permissions: readonly Permission[]): string {
  const texts = permissions.map(({ from, to, read, write }) => JSON.stringify([from, to, read, write]));
  return `${name} ${list(texts.sort())}`;
}

/** Describes a token for a listing. Returns nothing for an expired token, because a server may or may not list it. */
export function describeToken(id: string, user: string, leftMs: number): readonly string[] {
  return leftMs <= 0 ? [] : [`${id} of ${user} for ${leftMs} ms`];
}
