/** Joins the kinds of faults that were left out for the same reason. */
export function byReason(
  faults: readonly { readonly kind: string; readonly reason: string }[],
): { readonly kinds: string; readonly reason: string }[] {
  return [...new Set(faults.map(({ reason }) => reason))].map((reason) => {
    const kinds = faults.filter((fault) => fault.reason === reason).map(({ kind }) => kind);
    return { kinds: kinds.join(', '), reason };
  });
}
