// The CPU time and memory of processes, from Linux's /proc.
import { readdirSync, readFileSync } from 'node:fs';

import { sum } from '@seaworthy/test-support';

/** Of /proc/PID/stat; the same on every Linux that Node.js runs on. */
const TICKS_PER_SECOND = 100;
const USER_TICKS = 11;
const SYSTEM_TICKS = 12;

/** CPU time that a process has used, all threads, in seconds; to 10 ms. */
export function cpuSeconds(pid) {
  return secondsIn(`/proc/${pid}/stat`);
}

/** CPU time of the threads that a process has now, in seconds; to the nanosecond, which an idle process needs. */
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

/** CPU time of the whole machine since it started, in seconds: of all cores, and that in which they were not idle. */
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
  const [, kib] = /VmRSS:\s+(\d+) kB/.exec(readFileSync(`/proc/${pid}/status`, 'utf8'));
  return Number(kib) * 1024;
}
