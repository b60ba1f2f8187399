// A fault names links, and need not know what carries them: the environment those between nodes, and the proxies of the
// runner those that end at the test.
import { ChaosError } from '../../errors.ts';
import type { LinkAction, LinkRule } from '../environment/controls/network/link-rules.ts';
import type { Environment } from '../environment/environment.ts';

const NO_RULES = 'this environment cannot act on single connections or ports';

/** Why rules with this action cannot be applied between nodes; undefined if they can. */
export async function ruleObstacle(
  { linkRules }: Environment,
  action: LinkAction,
): Promise<string | undefined> {
  return linkRules === undefined ? NO_RULES : await linkRules.unsupported(action);
}

export async function addRule({ linkRules }: Environment, id: string, rule: LinkRule): Promise<void> {
  if (linkRules === undefined) throw new ChaosError('fault_unsupported', NO_RULES);
  await linkRules.add(id, rule);
}

export async function countRule({ linkRules }: Environment, id: string): Promise<number> {
  return (await linkRules?.count(id)) ?? 0;
}

export async function removeRule({ linkRules }: Environment, id: string): Promise<void> {
  await linkRules?.remove(id);
}
