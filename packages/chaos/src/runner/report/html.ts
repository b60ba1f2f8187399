import { createHash } from 'node:crypto';

/** Escapes text for HTML, between tags or in a quoted attribute. */
export function escapeHtml(text: string): string {
  return text.replace(/[&<>"']/g, (character) => `&#${character.charCodeAt(0)};`);
}

/**
 * Escapes JSON for a script element. Nothing in the result can end the element, open a comment, or be a line terminator
 * in JavaScript, and it still parses to the same value.
 */
export function escapeJson(value: unknown): string {
  return JSON.stringify(value).replace(
    /[<>&\u2028\u2029]/g,
    (character) => `\\u${character.charCodeAt(0).toString(16).padStart(4, '0')}`,
  );
}

/**
 * Throws if the code would end its own element early. All inlined code comes from this package, so such code is a bug
 * in the package.
 */
export function assertInline(code: string, element: 'script' | 'style'): string {
  if (new RegExp(`</${element}|<!--`, 'i').test(code)) {
    throw new Error(`code to be inlined must not contain "</${element}" or "<!--"`);
  }
  return code;
}

/**
 * A Content-Security-Policy that allows exactly these scripts and styles, identified by their hashes. It forbids all
 * network requests, and any handler or script that a value might inject.
 */
export function contentSecurityPolicy(scripts: readonly string[], styles: readonly string[]): string {
  const hashes = (codes: readonly string[]): string =>
    codes.map((code) => `'sha256-${createHash('sha256').update(code).digest('base64')}'`).join(' ');
  return [
    `default-src 'none'`,
    `script-src ${hashes(scripts)}`,
    `style-src ${hashes(styles)}`,
    `img-src data:`,
    `base-uri 'none'`,
    `form-action 'none'`,
  ].join('; ');
}
