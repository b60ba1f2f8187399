import { hasEffect } from '../../history/fault-record.ts';
import type { ClockSample } from '../../verdict/results.ts';
import type { FaultWindow, ReportData } from '../data.ts';

/** A node's clock readings, one list per incarnation of its process. */
export interface ClockLine {
  readonly node: string;
  readonly incarnations: readonly (readonly ClockSample[])[];
}

/**
 * Only changes of a monotonic clock are meaningful, and it restarts with its process. So offsets are relative
 * to the first reading of each incarnation, and a line never joins two incarnations.
 */
export function clockLines(
  nodes: readonly string[],
  samples: readonly ClockSample[],
  faults: readonly FaultWindow[],
  stops: ReportData['stops'] = [],
): readonly ClockLine[] {
  return nodes.map((node) => {
    // Derive restarts from the faults too. Older histories do not record stops, and a fault may restart a process
    // without using the environment.
    const deaths = faults
      .filter((fault) => fault.nodes.includes(node))
      .flatMap((fault) => {
        // A reading that is taken during the injection may still come from the old process.
        const from = fault.inForceFrom ?? fault.from;
        if (hasEffect(fault, 'stops')) return [from];
        const restarts = (['restarts', 'shuts-down', 'changes-members'] as const).some((effect) =>
          hasEffect(fault, effect),
        );
        return restarts ? [from, fault.to ?? from] : [];
      })
      .concat(stops.filter((stop) => stop.node === node).map(({ time }) => time));
    const incarnations: ClockSample[][] = [];
    let incarnation = -1;
    for (const sample of samples) {
      if (sample.node !== node) continue;
      const number = deaths.filter((time) => time <= sample.time).length;
      if (number !== incarnation) incarnations.push([]);
      incarnation = number;
      incarnations.at(-1)!.push(sample);
    }
    return { node, incarnations: incarnations.map(fromFirst) };
  });
}

function fromFirst(incarnation: readonly ClockSample[]): ClockSample[] {
  const base = incarnation[0]?.monotonicOffsetMs ?? 0;
  return incarnation.map((sample) => ({ ...sample, monotonicOffsetMs: sample.monotonicOffsetMs - base }));
}
