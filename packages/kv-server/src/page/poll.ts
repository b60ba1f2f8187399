const wakers = new Set<() => void>();

/** Makes every {@link poll} start its next round at once, for example after a write. */
export function refresh(): void {
  for (const wake of [...wakers]) wake();
}

/** The pause between rounds while the tab is hidden. A hidden tab sends no requests. */
const HIDDEN_MS = 1_000;

/**
 * Repeats `round` until `end` is aborted. A round resolves with the length of the pause that should follow it, or with
 * null to stop. Rounds never overlap, so requests do not pile up at a slow server.
 */
export async function poll(
  round: (isFirst: boolean) => Promise<number | null>,
  end: AbortSignal,
): Promise<void> {
  let resume = (): void => undefined;
  const wake = (): void => resume();
  wakers.add(wake);
  end.addEventListener('abort', wake);
  for (let isFirst = true; !end.aborted; isFirst = false) {
    const pause = new Promise<void>((resolve) => (resume = resolve));
    const pauseMs = isFirst || !document.hidden ? await round(isFirst) : HIDDEN_MS;
    if (pauseMs === null) break;
    const timer = window.setTimeout(wake, pauseMs);
    await pause;
    window.clearTimeout(timer);
  }
  wakers.delete(wake);
}
