import type { Calls } from './calls.ts';
import type { Result } from './run.ts';

/** The goal for a bystander's slowest call, as a multiple of the slowest call with etcd. */
const MAX_RATIO = 2;

export function hasPassed({ load, bystanders }: Result): boolean {
  return (
    [load, ...bystanders].every(({ failures }) => failures.length === 0) &&
    bystanders.every(({ keptLock }) => keptLock)
  );
}

/** Formats the results as a table. An API that etcd lacks is compared with etcd's gRPC API. */
export function table(title: string, { load, bystanders }: Result, etcd?: Result): string {
  return [
    title,
    line('', ['calls', 'failed', 'lock', 'slowest', 'ms', 'etcd ms', '× etcd']),
    row('load', load, '', etcd?.load),
    ...reasons(load),
    ...bystanders.flatMap((outcome) => {
      const { api, connection, keptLock, slowest } = outcome;
      const reference = etcd?.bystanders.find(
        (other) => other.connection === connection && other.api === (api === 'gateway' ? api : 'grpc'),
      );
      const note = reference && slowest.ms > MAX_RATIO * reference.slowest.ms ? '  SLOW' : '';
      return [
        row(`${api}, ${connection} connection`, outcome, keptLock ? 'kept' : 'LOST', reference) + note,
        ...reasons(outcome),
      ];
    }),
    '',
  ].join('\n');
}

function row(name: string, { count, failures, slowest }: Calls, lock: string, etcd?: Calls): string {
  const comparison = etcd ? [etcd.slowest.ms.toFixed(0), (slowest.ms / etcd.slowest.ms).toFixed(1)] : [];
  return line(name, [count, failures.length, lock, slowest.kind, slowest.ms.toFixed(0), ...comparison]);
}

function reasons({ failures }: Calls): string[] {
  return [...new Set(failures)]
    .slice(0, 5)
    .map((reason) => `      ${failures.filter((other) => other === reason).length} × ${reason}`);
}

function line(name: string, cells: readonly (string | number)[]): string {
  return `  ${name.padEnd(26)}${cells.map((cell) => String(cell).padStart(9)).join('')}`;
}
