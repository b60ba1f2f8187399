/** Phrases that histories store, and the standard terms that are shown for them. The stored spelling must not change. */
const DISPLAY_TERMS: readonly (readonly [stored: RegExp, shown: string])[] = [
  [/^last look(?=:|$)/, 'convergence'],
  [/ \(nobody led\)$/, ' (no leader at the time)'],
  [/^somebody else wrote meanwhile$/, 'conflict with a concurrent write'],
];

/** A phase, description or error of a history, as the progress line and the report show it. */
export function displayText(stored: string): string {
  return DISPLAY_TERMS.reduce((text, [phrase, shown]) => text.replace(phrase, shown), stored);
}
