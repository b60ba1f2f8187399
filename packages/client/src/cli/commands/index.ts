import type { Command } from 'commander';

import { callOptions, type CommandContext } from '../context.ts';
import { parsePositive } from '../numbers.ts';
import { addAccessCommands } from './access.ts';
import { addBackupCommands } from './backup.ts';
import { addDoctorCommand } from './doctor.ts';
import { addKeyCommands } from './keys.ts';
import { addLeaseCommands } from './lease.ts';
import { addLockCommands } from './lock.ts';
import { addMemberCommands } from './member.ts';
import { addRangeCommands } from './range.ts';
import { status } from './status.ts';
import { addTransferCommands } from './transfer.ts';
import { addTransactionCommand } from './txn.ts';

/** Adds the commands that the command line and the REPL share. */
export function addCommands(program: Command, context: CommandContext): void {
  addKeyCommands(program, context);
  addRangeCommands(program, context);
  addTransactionCommand(program, context);
  addLeaseCommands(program, context);
  addLockCommands(program, context);
  program
    .command('compact')
    .description('discard the history before a revision')
    .argument('<revision>', 'the first revision to keep', parsePositive)
    .action((revision: number) => compact(context, revision));
  program
    .command('status')
    .description('show the role, term, leader and log of all servers')
    .action(() => status(context));
  addMemberCommands(program, context);
  addAccessCommands(program, context);
  addDoctorCommand(program, context);
  addBackupCommands(program, context);
  addTransferCommands(program, context);
}

async function compact(context: CommandContext, revision: number): Promise<void> {
  await context.client().compact(revision, callOptions(context));
  context.printer().result(`compacted the history before revision ${revision}`, { revision });
}
