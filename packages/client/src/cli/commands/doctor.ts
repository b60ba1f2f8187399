import type { Command } from 'commander';
import type { Finding } from '../../admin/doctor.ts';
import { EXIT } from '../io.ts';
import type { CommandContext } from '../context.ts';

const SIGNS: Readonly<Record<Finding['level'], string>> = { good: 'ok  ', note: 'note', bad: 'BAD ' };

/** Adds `doctor`. */
export function addDoctorCommand(program: Command, context: CommandContext): void {
  program
    .command('doctor')
    .description('examine the cluster and its machines, and say what to do')
    .addHelpText('after', '\nExit codes: 0 no finding is bad; 1 at least one finding is bad.')
    .action(() => doctor(context));
}

async function doctor(context: CommandContext): Promise<void> {
  const findings = await context.client().examine({ signal: context.signal() });
  const width = Math.max(...findings.map(({ about }) => about.length));
  const lines = findings.map(({ level, about, text }) => `${SIGNS[level]}  ${about.padEnd(width)}  ${text}`);
  context.printer().result(lines.join('\n'), { findings });
  if (findings.some(({ level }) => level === 'bad')) context.exit(EXIT.failed);
}
