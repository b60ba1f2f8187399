const FORM = /^[a-z][a-z0-9+.-]*:\/\/[^/?#@*\\\s]+\/?$/i;

/** A web origin as browsers write it in `Origin`, or `*`; undefined if `text` is neither. */
export function parseOrigin(text: string): string | undefined {
  if (text === '*') return text;
  if (!FORM.test(text) || !URL.canParse(text)) return undefined;
  // Build the origin by hand, because `URL.origin` is "null" for the schemes of browser extensions and apps.
  const { protocol, host } = new URL(text);
  return `${protocol}//${host}`;
}
