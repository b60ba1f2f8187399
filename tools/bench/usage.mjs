// The CPU time and memory of processes, from Linux's /proc.
import { readdirSync, readFileSync } from 'node:fs';

import { sum } from '@seaworthy/test-support';

/** The unit of the times in /proc/PID/stat. It is the same on every Linux that Node.js runs on. */
const TICKS_PER_SECOND = 100;
const USER_TICKS = 11;
const SYSTEM_TICKS = 12;

/** The CPU seconds that all threads of a process have used, with a resolution of 10 ms. */
export function cpuSeconds(pid) {
  return secondsIn(`/proc/${pid}/stat`);
}

/**
 * The CPU seconds of a process's current threads, with a resolution of a nanosecond, which is needed to measure an idle
 * process.
 */
export function exactCpuSeconds(pid) {
  const nanoseconds = readdirSync(`/proc/${pid}/task`).map((thread) =>
    parseInt(readFileSync(`/proc/${pid}/task/${thread}/schedstat`, 'utf8')),
  );
  return sum(nanoseconds) / 1e9;
}

/** The part of {@link cpuSeconds} that the main thread has used. */
export function mainThreadSeconds(pid) {
  return secondsIn(`/proc/${pid}/task/${pid}/stat`);
}

function secondsIn(file) {
  const fields = readFileSync(file, 'utf8').split(') ')[1].split(' ');
  return (Number(fields[USER_TICKS]) + Number(fields[SYSTEM_TICKS])) / TICKS_PER_SECOND;
}

/** The CPU seconds of all cores since the machine started, both in total and excluding idle time. */
export function machineSeconds() {
  const [user, nice, system, idle, waiting, ...interrupts] = readFileSync('/proc/stat', 'utf8')
    .split('\n')[0]
    .split(/ +/)
    .slice(1, 9)
    .map((ticks) => Number(ticks) / TICKS_PER_SECOND);
  const busy = sum([user, nice, system, ...interrupts]);
  return { busy, all: busy + idle + waiting };
}

/** Memory that a process has in RAM, in bytes. */
export function residentBytes(pid) {
  return bytesInStatus(pid, 'VmRSS');
}

/** The most memory that a process has had in RAM since its start, in bytes. */
export function peakResidentBytes(pid) {
  return bytesInStatus(pid, 'VmHWM');
}

function bytesInStatus(pid, field) {
  const [, kib] = new RegExp(`${field}:\\s+(\\d+) kB`).exec(readFileSync(`/proc/${pid}/status`, 'utf8'));
  return Number(kib) * 1024;
}
