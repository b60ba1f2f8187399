import { getActiveResourcesInfo } from 'node:process';

/** Node's names for the resources that keep a process alive until they are closed. */
const KINDS: Readonly<Record<string, string>> = {
  Timeout: 'timer',
  TCPServerWrap: 'listening socket',
  TCPSocketWrap: 'TCP connection',
  UDPWrap: 'UDP socket',
  ProcessWrap: 'child process',
  FSEventWrap: 'file watcher',
};
const POLL_MS = 5;

// Captured at load time, so that polling still works after a test that has left fake timers installed.
const { setImmediate, setTimeout } = globalThis;
const now = performance.now.bind(performance);

/** The timers, sockets and children that keep this process alive, one item for each. */
export function activeResources(): string[] {
  return getActiveResourcesInfo().flatMap((name) => KINDS[name] ?? []);
}

/**
 * Waits until no resources are active other than those in `before`. Waiting is needed because sockets and child
 * processes end some time after they are told to. It cannot use `until`, whose own timers would count as active
 * resources.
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
