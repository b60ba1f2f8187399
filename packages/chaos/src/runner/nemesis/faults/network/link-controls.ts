// A fault only names its links, and need not know how they are implemented. The environment controls the links between
// nodes, and the runner's proxies control the links that end at the test's clients.
import { ChaosError } from '../../../../errors.ts';
import type { ClientLinks } from '../../../environment/controls/network/client-link.ts';
import {
  endsAtTest,
  type LinkAction,
  type LinkRule,
  type LinkRules,
  type PortLink,
} from '../../../environment/controls/network/link-rules.ts';
import type { TrafficControl } from '../../../environment/controls/network/traffic.ts';
import type { Environment } from '../../../environment/environment.ts';

export const NO_CLIENT_LINKS = 'the clients do not connect through the runner';
export const NO_RULES = 'this environment cannot act on single connections or ports';
export const NO_TRAFFIC_CONTROL =
  'packets cannot be delayed or dropped in this environment; use --env docker, or --env namespaces on Linux';

/** Why rules with this action cannot be applied between nodes; undefined if they can. */
export async function ruleObstacle(
  { linkRules }: Environment,
  action: LinkAction,
): Promise<string | undefined> {
  return linkRules === undefined ? NO_RULES : await linkRules.unsupported(action);
}

export async function addRule(environment: Environment, id: string, rule: LinkRule): Promise<void> {
  for (const [rules, links] of rulesFor(environment, rule.links)) await rules.add(id, { ...rule, links });
}

export async function countRule(
  environment: Environment,
  id: string,
  links: readonly PortLink[],
): Promise<number> {
  const counts = await Promise.all(rulesFor(environment, links).map(([rules]) => rules.count(id)));
  return counts.reduce((sum, count) => sum + count, 0);
}

export async function removeRule(
  environment: Environment,
  id: string,
  links: readonly PortLink[],
): Promise<void> {
  if (links.some(endsAtTest)) await environment.clientLinks?.rules.remove(id);
  if (!links.every(endsAtTest)) await environment.linkRules?.remove(id);
}

/** The traffic controls that shape these links, each with the links that it handles. Throws `fault_unsupported`. */
export function shapersFor(environment: Environment, links: readonly PortLink[]): Share<TrafficControl>[] {
  const [ofNodes, obstacle] = [environment.traffic, NO_TRAFFIC_CONTROL];
  return share(environment, links, { ofNodes, obstacle, ofClients: ({ traffic }) => traffic });
}

function rulesFor(environment: Environment, links: readonly PortLink[]): Share<LinkRules>[] {
  return share(environment, links, {
    ofNodes: environment.linkRules,
    obstacle: NO_RULES,
    ofClients: ({ rules }) => rules,
  });
}

type Share<Control> = readonly [control: Control, links: readonly PortLink[]];

interface Controls<Control> {
  readonly ofNodes: Control | undefined;
  /** Why `ofNodes` may be missing. */
  readonly obstacle: string;
  readonly ofClients: (links: ClientLinks) => Control;
}

function share<Control>(
  { clientLinks }: Environment,
  links: readonly PortLink[],
  { ofNodes, obstacle, ofClients }: Controls<Control>,
): Share<Control>[] {
  const parts = [
    [ofNodes, links.filter((link) => !endsAtTest(link)), obstacle],
    [clientLinks && ofClients(clientLinks), links.filter(endsAtTest), NO_CLIENT_LINKS],
  ] as const;
  return parts.flatMap(([control, own, reason]): Share<Control>[] => {
    if (own.length === 0) return [];
    if (control === undefined) throw new ChaosError('fault_unsupported', reason);
    return [[control, own]];
  });
}
