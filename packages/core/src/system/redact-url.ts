/** A scheme, a password or a query. A URL with a typing error has secrets too, so the text is not parsed. */
const LIKE_URL = /:\/\/|:.*@|\?.*=/s;

/** Hides the user, the password, the query and the fragment if `text` looks like a URL, or like a list of URLs. */
export function redactUrl(text: string): string {
  if (!LIKE_URL.test(text)) return text;
  const [scheme = ''] = /^[a-z]+:\/\//i.exec(text) ?? [];
  const [hostAt, queryAt] = [text.lastIndexOf('@'), text.search(/[?#]/)];
  const start = hostAt < 0 ? '' : `${scheme}…`;
  if (queryAt < 0) return start + text.slice(Math.max(0, hostAt));
  // Either the password has a question mark, or the query has an at sign.
  if (queryAt < hostAt) return start;
  return `${start}${text.slice(Math.max(0, hostAt), queryAt + 1)}…`;
}

/** Like `JSON.stringify`, with {@link redactUrl} applied to every string. */
export function redactedJson(value: unknown, indent?: number): string {
  return JSON.stringify(
    value,
    (_, part: unknown) => (typeof part === 'string' ? redactUrl(part) : part),
    indent,
  );
}
