// Preloaded into a server. It takes one request on each connection to the socket that this module's URL names.
import { openSync, readSync } from 'node:fs';
import { createServer } from 'node:net';
import { isMainThread } from 'node:worker_threads';

/** A hold may seem longer by this much. Sampling more often would add too much CPU time. */
const SAMPLE_MS = 5;
/** Background work never lets the event loop wait, so it is over once the loop has waited this long. */
const IDLE_MS = 10;
const schedstat = openSync('/proc/thread-self/schedstat');
const buffer = Buffer.alloc(64);

/** CPU time of the main thread, which other processes do not add to. It is exact to a tick of the kernel. */
function cpuMs() {
  return parseInt(buffer.toString('latin1', 0, readSync(schedstat, buffer, 0, buffer.length, 0))) / 1e6;
}

/** Measures until the client has ended its side and the server is idle, and answers with the longest hold. */
function measureHolds(socket) {
  let [last, longest, endsAtIdle] = [cpuMs(), 0, Infinity];
  const timer = setInterval(() => {
    const now = cpuMs();
    [last, longest] = [now, Math.max(longest, now - last)];
    if (performance.nodeTiming.idleTime < endsAtIdle) return;
    clearInterval(timer);
    socket.end(String(longest));
  }, SAMPLE_MS);
  socket.once('end', () => (endsAtIdle = performance.nodeTiming.idleTime + IDLE_MS));
  socket.write('ready');
}

function skipTime(socket, ms) {
  const now = performance.now.bind(performance);
  performance.now = () => now() + ms;
  socket.end('done');
}

function serve(socket) {
  socket.on('data', (request) => {
    const { skipMs } = JSON.parse(request);
    if (skipMs === undefined) measureHolds(socket);
    else skipTime(socket, skipMs);
  });
}

const name = new URL(import.meta.url).search.slice(1);
if (isMainThread) createServer({ allowHalfOpen: true }, serve).listen(`\0${name}`).unref();
