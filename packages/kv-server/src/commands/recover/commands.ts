import { nameOf, type Survivor } from '@seaworthy/replica/internal';

import { shellWord } from '../../util/shell-word.ts';

const DEFAULT_CLUSTER = 'seaworthy';

/**
 * The shell commands that move the other nodes' old data aside and join those nodes to the cluster created from `best`.
 */
export function commandsToJoin(best: Survivor, survivors: readonly Survivor[]): readonly string[] {
  const address = best.members?.addresses[best.member] ?? best.place?.addresses[best.member] ?? 'HOST:PORT';
  const { voters = [], learners = [] } = best.members ?? {};
  const names = new Set([...survivors.map(({ name }) => name), ...[...voters, ...learners].map(nameOf)]);
  names.delete(best.name);
  return [...names].flatMap((name) => {
    const directory = survivors.find((other) => other.name === name)?.directory;
    const start = commandToStart(name, best.cluster, directory);
    const join = `${start} --join ${address}`;
    return directory === undefined
      ? [join]
      : [`mv ${shellWord(directory)} ${shellWord(`${directory}.old`)}`, join];
  });
}

/** What the first node of a new cluster needs before other nodes can join it. */
export function flagsToGrow(first: string): string {
  return `${first} admits other nodes only if its flags name one, in --cluster ${first}=HOST:PORT,NAME=HOST:PORT or in --join`;
}

export function commandToStart(name: string, cluster: string, directory?: string): string {
  const flags = [
    `--node-id ${name}`,
    ...(cluster === DEFAULT_CLUSTER ? [] : [`--cluster-id ${shellWord(cluster)}`]),
    ...(directory === undefined ? [] : [`--data-dir ${shellWord(directory)}`]),
  ];
  return `seaworthy-server ${flags.join(' ')}`;
}

export function commandToRecover(directories: readonly string[]): string {
  return `seaworthy-server recover ${directories.map(shellWord).join(' ')} --yes`;
}
