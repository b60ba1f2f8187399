export interface Coloured {
  readonly kind: string;
  readonly colour?: string | undefined;
}

/** A fault's own colour as `#rrggbb`; undefined if it has none of that form. */
export function ownColour({ colour = '' }: Coloured): string | undefined {
  if (/^#[\da-f]{3}$/i.test(colour)) return colour.replace(/[\da-f]/gi, '$&$&');
  return /^#[\da-f]{6}$/i.test(colour) ? colour : undefined;
}
