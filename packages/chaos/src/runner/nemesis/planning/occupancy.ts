import type { Fault } from '../interface/fault.ts';

/**
 * Overlapping faults begin in this order and end in the reverse order, so that the nodes are running when each fault
 * begins and ends.
 */
const NESTING = ['traffic', 'loss', 'clients', 'links', 'clock', 'cpu', 'disk', 'other', 'process'];

function occupiedBy({ name, occupies = [name] }: Fault): readonly string[] {
  return occupies;
}

export function mayOverlap(a: Fault, b: Fault): boolean {
  const [first, second] = [occupiedBy(a), occupiedBy(b)];
  return a !== b && ![...first, ...second].includes('*') && !first.some((what) => second.includes(what));
}

export function nestingDepth(fault: Fault): number {
  return Math.max(
    0,
    ...occupiedBy(fault).map((what) => NESTING.indexOf(NESTING.includes(what) ? what : 'other')),
  );
}

/** Whether the fault acts only on links, so that other faults can still act on the nodes themselves. */
export function isOfNetwork(fault: Fault): boolean {
  return occupiedBy(fault).every((what) => ['traffic', 'loss', 'clients', 'links'].includes(what));
}

/** Whether the fault may stop and restart nodes, which then lose their packet filters and counters. */
export function mayRestart(fault: Fault): boolean {
  return occupiedBy(fault).some((what) => what === 'process' || what === '*');
}
