import { ROOT, type Role } from './permissions.ts';

export interface User {
  readonly name: string;
  readonly roles: readonly string[];
  readonly hasPassword: boolean;
}

export interface Token {
  readonly id: string;
  readonly user: string;
  readonly note: string;
  /** The time until the token expires, or null if it never expires. */
  readonly leftMs: number | null;
}

export interface Accounts {
  readonly users: readonly User[];
  readonly roles: readonly Role[];
  readonly tokens: readonly Token[];
}

/** The users with the role root who can log in to the page. */
export function administrators(users: readonly User[]): readonly User[] {
  return users.filter(({ roles, hasPassword }) => hasPassword && roles.includes(ROOT));
}

/**
 * Whether a change of one user leaves no root user with a password. `after` is null for a deletion. The server's own
 * check also counts tokens and certificates. This check is stricter, because a token may expire or be lost.
 */
export function removesLastAdministrator(users: readonly User[], name: string, after: User | null): boolean {
  const others = users.filter((user) => user.name !== name);
  const left = administrators(after === null ? others : [...others, after]);
  return left.length === 0 && administrators(users).length > 0;
}
