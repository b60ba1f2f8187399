import { createHash, randomUUID } from 'node:crypto';
import { readFileSync, readlinkSync } from 'node:fs';
import { hostname } from 'node:os';

import { isEngineRemote } from './docker-cli.ts';

/** Linux gives this number to the namespace in which it boots. */
const INITIAL_PID_NAMESPACE = 'pid:[4026531836]';

let scope: string | undefined;

/** Identifies this process among all processes that use the same engine, in a form that is valid in labels and tags. */
export function thisOwner(): string {
  return `${pidScope()}-${process.pid}`;
}

/**
 * Whether the owner process has certainly exited. This cannot be known for a process on another host or in another pid
 * namespace.
 */
export function hasEnded(owner: string): boolean {
  const [, itsScope, pid] = /^(\w+)-(\d+)$/.exec(owner) ?? [];
  if (itsScope !== pidScope()) return false;
  try {
    process.kill(Number(pid), 0);
    return false;
  } catch (error) {
    return (error as NodeJS.ErrnoException).code === 'ESRCH';
  }
}

/**
 * A value that is equal for all processes in the same pid namespace. The host name is not enough, because containers
 * and WSL inherit it.
 */
function pidScope(): string {
  scope ??= createHash('sha256')
    .update(JSON.stringify([hostname(), process.platform, describeProcessTable() ?? randomUUID()]))
    .digest('hex')
    .slice(0, 16);
  return scope;
}

/** Undefined if this process table cannot be distinguished from those of other runners. */
function describeProcessTable(): readonly string[] | undefined {
  if (process.platform !== 'linux') return isEngineRemote() ? undefined : [];
  const namespace = tryRead('/proc/self/ns/pid', readlinkSync);
  // The machine id lets a run clean up after a reboot. However, cloned machines and containers share that id, so it is
  // used only on the engine's own host. Elsewhere the boot id is used.
  const isEngineHost = namespace === INITIAL_PID_NAMESPACE && !isEngineRemote();
  const machine = (isEngineHost && tryRead('/etc/machine-id')) || tryRead('/proc/sys/kernel/random/boot_id');
  return namespace === '' || machine === '' ? undefined : [machine, namespace];
}

function tryRead(path: string, read: (path: string, encoding: 'utf8') => string = readFileSync): string {
  try {
    return read(path, 'utf8').trim();
  } catch {
    return '';
  }
}
