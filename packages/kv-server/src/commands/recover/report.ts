import type { LogPosition } from '@seaworthy/core';
import type { Survivor } from '@seaworthy/replica/internal';

import { compare, isAlone, ranked, remainderOf } from './choose.ts';
import { commandsToJoin, commandToRecover, commandToStart, flagsToGrow } from './commands.ts';
import type { NewCluster } from './force-new-cluster.ts';

/** The result of `recover`: findings, changes and next steps. The sentences are not meant to be parsed. */
export interface Report {
  readonly survivors: readonly Survivor[];
  /** The directory with the best copy. */
  readonly best: string;
  readonly why: string;
  readonly missing: string;
  /** The new cluster, or null if nothing was changed. */
  readonly recovered: NewCluster | null;
  /** What to do next, and the commands for it. */
  readonly next: readonly { readonly what: string; readonly commands: readonly string[] }[];
}

export function reportOn(
  survivors: readonly Survivor[],
  recovered: NewCluster | null,
  disablesAccess = false,
): Report {
  const [best] = ranked(survivors);
  const before = disablesAccess ? beforeDisabling(survivors) : beforehand(best, survivors);
  return {
    survivors,
    best: best.directory,
    why: whyIt(best, survivors),
    missing: whatIsMissing(best, survivors),
    recovered,
    next: recovered === null ? before : afterwards(best, survivors, disablesAccess),
  };
}

function whyIt(best: Survivor, survivors: readonly Survivor[]): string {
  if (survivors.length === 1)
    return (
      'It is the only directory given. If others survive on other machines, run this command there, too, and compare the positions: use ' +
      'the one with the highest term, then the highest index; use a damaged one only if all are damaged'
    );
  const further = survivors.find(
    ({ damage, position }) =>
      best.damage.length === 0 && damage.length > 0 && compare(position, best.position) > 0,
  );
  const why =
    'It has the latest log of all undamaged copies, and so every acknowledged write ' +
    'that any of them has';
  if (best.damage.length > 0)
    return 'All copies are damaged. This copy has the latest log, counting only the readable parts';
  if (further === undefined) return why;
  return `${why}. But the readable part of ${further.directory}, which is damaged, is later; to use it, give only that directory`;
}

function whatIsMissing(best: Survivor, survivors: readonly Survivor[]): string {
  if (isAlone(best)) return 'Nothing is missing: it is the only voter';
  const damaged = best.damage.length === 0 ? '' : ', and so is everything after the damage';
  const upTo = `Everything up to ${at(best.position)} is available`;
  const remainder = remainderOf(survivors);
  if (remainder === null)
    return `In the worst case the last acknowledged writes are lost: those that only lost nodes had stored${damaged}. ${upTo}`;
  const { voters, whole, majority } = remainder;
  const lost = voters.filter((id) => !whole.includes(id));
  if (lost.length < majority && damaged === '')
    return `No acknowledged write is missing: ${majority} of the ${voters.length} voters had each write, and ${whole.length} are here`;
  return (
    `In the worst case the last acknowledged writes are lost: each was stored by ${majority} of the ${voters.length} voters, ` +
    `possibly by ${lost.join(', ')}${damaged}. ${upTo}`
  );
}

function beforehand(best: Survivor, survivors: readonly Survivor[]): Report['next'] {
  if (isAlone(best))
    return [
      {
        what: 'It does not need other nodes. Start it with its previous flags',
        commands: [commandToStart(best.name, best.cluster, best.directory)],
      },
    ];
  const recover = {
    what: 'If the other nodes are lost for good and no server is running, create a new cluster from the best copy',
    commands: [commandToRecover(survivors.map(({ directory }) => directory))],
  };
  const reason = whyToStartFirst(survivors);
  if (reason === null) return [recover];
  const commands = survivors.map(({ name, cluster, directory }) => commandToStart(name, cluster, directory));
  return [{ what: `${reason}. Start them with their previous flags`, commands }, recover];
}

function beforeDisabling(survivors: readonly Survivor[]): Report['next'] {
  const command = commandToRecover(survivors.map(({ directory }) => directory));
  const what = 'When no server is running, create a new cluster from the best copy, with access control off';
  return [{ what, commands: [`${command} --disable-access`] }];
}

/**
 * Explains why starting the surviving nodes may work better than a recovery. Returns null if starting them would not
 * help.
 */
function whyToStartFirst(survivors: readonly Survivor[]): string | null {
  const remainder = remainderOf(survivors);
  const isMajority = remainder !== null && remainder.here.length >= remainder.majority;
  const isDamaged = survivors.some(({ damage }) => damage.length > 0);
  const heal = "The nodes can repair each other's damaged data";
  if (isMajority)
    return `These nodes are a majority of the voters, so no recovery is needed${isDamaged ? `. ${heal}` : ''}`;
  if (!isDamaged || survivors.length === 1) return null;
  return `${heal}: start them first, wait until \`lost\` is null in the status of each, and stop them again`;
}

function afterwards(best: Survivor, survivors: readonly Survivor[], disablesAccess: boolean): Report['next'] {
  const others = commandsToJoin(best, survivors);
  const start = commandToStart(best.name, best.cluster, best.directory);
  const withoutAccess = [
    {
      what: 'Access control is off, so any client that reaches the node may do everything. Start the node with its previous flags, but for local clients only',
      commands: [`${start} --listen-clients 127.0.0.1:PORT`],
    },
    {
      what: 'Set a password for a user with the role root, turn access control on, and restart the node with its previous flags',
      commands: ['seaworthy user set NAME --role root --password', 'seaworthy access on'],
    },
  ];
  return [
    ...(disablesAccess ? withoutAccess : [{ what: 'Start it with its previous flags', commands: [start] }]),
    {
      what:
        `${flagsToGrow(best.name)}. ` +
        (others.length === 0
          ? 'Add other nodes, each with an empty directory; HOST:PORT is its peer address'
          : 'Then add the others, each with an empty directory and its other previous flags' +
            (others.some((command) => command.endsWith('HOST:PORT'))
              ? `; HOST:PORT is the peer address of ${best.name}`
              : '')),
      commands: others.length === 0 ? [`${commandToStart('NAME', best.cluster)} --join HOST:PORT`] : others,
    },
  ];
}

export function at({ index, term }: LogPosition): string {
  return `term ${term}, index ${index}`;
}
