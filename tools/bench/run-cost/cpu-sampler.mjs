// Samples the CPU time of this computer, and of each kind of process in a chaos run. Needs Linux. This module runs
// before anything is built, so it imports no helpers of the other benchmarks.
import { readdirSync, readFileSync } from 'node:fs';

const INTERVAL_MS = 200;
const TICKS_PER_SECOND = 100;
const KINDS = {
  servers: /^\S*node\0.*seaworthy-server/,
  runner: /^\S*node\0.*(cli|seaworthy-chaos)(\.js)?\0run/,
  engine: /^\S*(dockerd|containerd|containerd-shim\S*|docker-proxy)\0/,
};

/** `other` covers the build, the kernel, and all programs that are too short-lived to be sampled. */
export const COLUMNS = [...Object.keys(KINDS), 'other'];

/**
 * Starts sampling, and returns a function that stops it. Each sample holds the CPU seconds so far, and its wall-clock
 * time as `at`.
 */
export function sampleCpu() {
  const samples = [];
  const sums = Object.fromEntries(Object.keys(KINDS).map((kind) => [kind, 0]));
  const seen = new Map();
  const first = busySeconds();
  const sample = () => {
    for (const pid of readdirSync('/proc').filter((name) => /^\d+$/.test(name))) {
      const known = seen.get(pid) ?? { age: 0, seconds: 0 };
      seen.set(pid, known);
      // Classify a new process several times, because it may still `exec` another program.
      if (known.age++ < 5)
        known.kind = Object.keys(KINDS).find((kind) => KINDS[kind].test(read(pid, 'cmdline'))) ?? known.kind;
      if (known.kind === undefined) continue;
      const [user, system] = read(pid, 'stat').split(') ').at(-1).split(' ').slice(11, 13);
      if (system === undefined) continue;
      const seconds = (Number(user) + Number(system)) / TICKS_PER_SECOND;
      if (samples.length > 0) sums[known.kind] += seconds - known.seconds;
      known.seconds = seconds;
    }
    const other = busySeconds() - first - Object.values(sums).reduce((a, b) => a + b);
    samples.push({ at: Date.now(), ...sums, other });
  };
  sample();
  const timer = setInterval(sample, INTERVAL_MS);
  return () => {
    clearInterval(timer);
    sample();
    return samples;
  };
}

function busySeconds() {
  const [user, nice, system, , , irq, softirq] = readFileSync('/proc/stat', 'latin1')
    .split(/\s+/)
    .slice(1, 8)
    .map(Number);
  return (user + nice + system + irq + softirq) / TICKS_PER_SECOND;
}

function read(pid, file) {
  try {
    return readFileSync(`/proc/${pid}/${file}`, 'latin1');
  } catch {
    return '';
  }
}
