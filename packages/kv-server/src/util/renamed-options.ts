/**
 * Throws a `TypeError` if `options` uses a name that was replaced. A JavaScript program would otherwise run without the
 * option, and not notice. `renamed` maps each former name to the present one.
 */
export function refuseRenamedOptions(options: object, renamed: Readonly<Record<string, string>>): void {
  for (const [former, present] of Object.entries(renamed))
    if (former in options)
      throw new TypeError(`the option ${former} no longer exists: rename it to ${present}`);
}
