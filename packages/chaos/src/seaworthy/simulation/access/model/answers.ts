// Answers as texts, which the model and the clients build alike. A refusal is its error code.
import type { Permission } from './request.ts';
import type { Item } from './state.ts';

/** An answer that is no refusal. */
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

/** Empty for a token that has expired, which a server may list or not. */
export function describeToken(id: string, user: string, leftMs: number): readonly string[] {
  return leftMs <= 0 ? [] : [`${id} of ${user} for ${leftMs} ms`];
}
