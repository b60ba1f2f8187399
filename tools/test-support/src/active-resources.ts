import { getActiveResourcesInfo } from 'node:process';

/** Node's names for what keeps a process alive until it is closed. */
const KINDS: Readonly<Record<string, string>> = {
  Timeout: 'timer',
  TCPServerWrap: 'listening socket',
  TCPSocketWrap: 'TCP connection',
  UDPWrap: 'UDP socket',
  ProcessWrap: 'child process',
  FSEventWrap: 'file watcher',
};
const POLL_MS = 5;

// Taken at load time, so that polling goes on after a test that has left fake timers installed.
const { setImmediate, setTimeout } = globalThis;
const now = performance.now.bind(performance);

/** The timers, sockets and children that keep this process alive, one item for each. */
export function activeResources(): string[] {
  return getActiveResourcesInfo().flatMap((name) => KINDS[name] ?? []);
}

/**
 * Waits until no more resources are active than `before`, since sockets and children end some time after they were told to.
 * It cannot use `until`, whose own timers would count.
 */
export async function untilReleased(before: readonly string[], timeoutMs = 10_000): Promise<void> {
  const deadline = now() + timeoutMs;
  for (;;) {
    const left = activeResources();
    for (const kind of before) if (left.includes(kind)) left.splice(left.indexOf(kind), 1);
    if (left.length === 0) return;
    if (now() >= deadline)
      throw new Error(
        `left running: ${left.join(', ')}. Vitest's --detectAsyncLeaks shows where each was started.`,
      );
    // Node counts a timer as active until its callback has returned.
    await new Promise((resolve) => setTimeout(() => setImmediate(resolve), POLL_MS));
  }
}
