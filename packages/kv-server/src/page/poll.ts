const wakers = new Set<() => void>();

/** Ends the pause of every {@link poll}, as after a write. */
export function refresh(): void {
  for (const wake of [...wakers]) wake();
}

/** The pause of a hidden tab, which reads nothing. */
const HIDDEN_MS = 1_000;

/**
 * Repeats `round` until `end`. A round resolves with the pause that follows it, or with null to stop. Rounds never
 * overlap, so requests do not pile up at a slow server.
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
