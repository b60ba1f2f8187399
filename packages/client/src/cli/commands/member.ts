import type { Command } from 'commander';
import type { Members } from '../../admin/members/member.ts';
import type { AddOptions } from '../../admin/members/membership.ts';
import type { CallOptions } from '../../options.ts';
import { EXIT } from '../io.ts';
import { memberTable } from '../output/member-table.ts';
import type { CommandContext } from '../context.ts';
import { waitForVote } from './member-wait.ts';

const ADDRESS = 'peer address as host:port (--listen-peers)';
const WHO = 'id or name of the member';

/** Adds the commands that manage the members of the cluster. */
export function addMemberCommands(program: Command, context: CommandContext): void {
  const member = program
    .command('member')
    .description('list and change the members of the cluster')
    .addHelpText(
      'after',
      '\nStart a new node with an empty directory and --wait-to-be-added, then add it here. It becomes a\n' +
        'voter once it has all data. Nodes started with --join HOST:PORT are added automatically.',
    );
  member
    .command('list')
    .description('show all members: role, address, missing log entries; * marks the leader')
    .action(() => list(context));
  member
    .command('add')
    .description('add a node that was started with --wait-to-be-added')
    .argument('<address>', ADDRESS)
    .option('--learner', 'add it as a learner, which has all data but no vote until it is promoted')
    .option('--replaces <id>', 'the member to remove once the new one votes')
    .option('--unstarted', 'add the node before it is started; it joins as soon as it starts')
    .option('--no-wait', 'do not wait until the new node votes')
    .action((address: string, { learner, replaces, unstarted, wait }: AddFlags) =>
      add(context, address, { role: learner === true ? 'learner' : 'voter', replaces, unstarted }, wait),
    );
  member
    .command('remove')
    .description('remove a member, running or not')
    .argument('<id>', WHO)
    .action((id: string) => remove(context, id));
  member
    .command('replace')
    .description('add a node, and remove an old one once the new one votes')
    .argument('<old>', 'id or name of the member to remove')
    .argument('<address>', `the new node: ${ADDRESS}`)
    .option('--no-wait', 'do not wait until the new node votes')
    .action((old: string, address: string, { wait }: { wait: boolean }) =>
      add(context, address, { replaces: old }, wait),
    );
  member
    .command('promote')
    .description('make a learner a voter')
    .argument('<id>', WHO)
    .action((id: string) => promote(context, id));
  member
    .command('move-leader')
    .description('transfer leadership')
    .argument('[id]', 'id or name of the new leader (default: the most up-to-date member)')
    .action((id: string | undefined) => moveLeader(context, id));
}

interface AddFlags {
  readonly learner?: true;
  readonly replaces?: string;
  readonly unstarted?: true;
  readonly wait: boolean;
}

async function list(context: CommandContext): Promise<void> {
  const members = await context.client().members.list(memberCallOptions(context));
  context.printer().result(memberTable(members.members), members);
}

async function add(
  context: CommandContext,
  address: string,
  options: AddOptions,
  wait: boolean,
): Promise<void> {
  const added = await context.client().members.add(address, { ...memberCallOptions(context), ...options });
  const printer = context.printer();
  if (added.name === '') {
    const text = `${added.id} was added. Start its node with --wait-to-be-added and the peer address ${address}`;
    printer.result(text, { member: added });
    return;
  }
  if (options.role === 'learner') {
    printer.result(`${added.id} is a learner now. To make it a voter: seaworthy member promote ${added.id}`, {
      member: added,
    });
    return;
  }
  const voter = wait ? await waitForVote(context, added) : null;
  if (voter !== null) {
    printer.result(`${voter.id} votes now`, { member: voter });
    return;
  }
  printer.result(`${added.id} was added and will vote once it has all data`, { member: added });
  if (wait) context.exit(EXIT.interrupted);
}

async function remove(context: CommandContext, id: string): Promise<void> {
  const left = await context.client().members.remove(id, memberCallOptions(context));
  context.printer().result(`removed ${id}; ${format(left)}`, left);
}

async function promote(context: CommandContext, id: string): Promise<void> {
  const members = await context.client().members.promote(id, memberCallOptions(context));
  context.printer().result(`${id} votes now; ${format(members)}`, members);
}

async function moveLeader(context: CommandContext, id: string | undefined): Promise<void> {
  const result = await context.client().moveLeader(id, memberCallOptions(context));
  context.printer().result(`${result.leader} leads now`, result);
}

function memberCallOptions({ signal, timeoutMs }: CommandContext): CallOptions {
  return { signal: signal(), timeoutMs: timeoutMs() };
}

function format({ members }: Members): string {
  const voters = members.filter(({ role }) => role === 'voter').map(({ id }) => id);
  return `voters are ${voters.join(', ')}`;
}
