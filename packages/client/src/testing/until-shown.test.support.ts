import { until } from '@seaworthy/test-support';

/** Waits until the terminal of a command shows `text`. */
export async function untilShown(screen: () => string, text: string): Promise<void> {
  await until(`${JSON.stringify(text)} on the screen`, screen, { accept: (shown) => shown.includes(text) });
}
