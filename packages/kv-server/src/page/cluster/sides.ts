import type { CutLink, Faults } from '../../api/live/live-feed.ts';
import { isSilent, summaryOf } from '../headline.ts';
import type { Frame } from '../recording.ts';
import type { Side } from './layout.ts';

/** Groups the nodes between which a message can still travel, directly or not. The largest group is first. */
export function connectedGroups(names: readonly string[], cut: readonly CutLink[]): readonly string[][] {
  const isCut = (from: string, to: string): boolean =>
    cut.some((link) => link.from === from && link.to === to);
  let groups: string[][] = [];
  for (const name of names) {
    const linked = groups.filter((group) =>
      group.some((other) => !isCut(name, other) || !isCut(other, name)),
    );
    const members = [...linked.flat(), name];
    groups = [...groups.filter((group) => !linked.includes(group)), names.filter((n) => members.includes(n))];
  }
  return groups.sort((a, b) => b.length - a.length);
}

/**
 * The sides of the picture. Only the chaos runner knows which links are cut. A server cannot distinguish a node that is
 * cut off from a node that is down. Without `faults`, one side therefore holds the nodes that respond, and the other
 * side holds the rest.
 */
export function sidesOf(frame: Frame, faults: Faults | null): readonly Side[] {
  const names = namesOf(frame);
  if (faults === null) {
    const silent = [...frame.nodes].filter(([, sample]) => isSilent(sample, frame.at)).map(([name]) => name);
    return [
      { title: 'Responding', nodes: names.filter((name) => !silent.includes(name)) },
      { title: 'Down or cut off', nodes: names.filter((name) => silent.includes(name)) },
    ].filter(({ nodes }) => nodes.length > 0);
  }
  const { voters } = summaryOf(frame);
  return connectedGroups(names, faults.cut).map((nodes) => {
    const votes = nodes.filter((name) => voters.includes(name)).length;
    const kind = 2 * votes > voters.length ? 'Majority' : 'Minority';
    return { nodes, title: voters.length === 0 ? '' : `${kind}, ${votes} of ${voters.length}` };
  });
}

/** The names of the nodes in the order in which all views list them. */
export function namesOf({ nodes }: Frame): readonly string[] {
  return [...nodes.keys()].sort();
}
