// The nodes of a test with their roles, which nodes the clients connect to, and which nodes faults may hit.
import { ChaosError } from '../../errors.ts';
import { DEFAULTS } from '../../util/defaults.ts';
import { EnvironmentWrapper } from '../environment/environment-wrapper.ts';
import type { Environment, NodeAddress } from '../environment/environment.ts';
import { roleOfFault } from '../nemesis/faults/index.ts';
import { numberedNodes } from '../run/setup/settings.ts';
import type { ParsedTest } from './test-definition.ts';

export interface Roles {
  readonly nodes: readonly string[];
  /** The role of each node; empty if the test names none. */
  readonly byNode: ReadonlyMap<string, string>;
  /** The nodes that clients connect to. */
  readonly withClients: readonly string[];
  /** The nodes that faults aim at. */
  readonly withFaults: readonly string[];
}

/** Throws `bad_arguments` for a role that no node has. */
export function readRoles(
  test: Pick<ParsedTest, 'nodes' | 'ssh' | 'clientRoles' | 'faultRoles' | 'nemesis'>,
  { needsClientRoles = true } = {},
): Roles {
  const { nodes: given = test.ssh?.hosts.length ?? DEFAULTS.nodes, clientRoles, faultRoles } = test;
  const entries = (typeof given === 'number' ? numberedNodes(given) : given).map((entry) => entry.split('='));
  const nodes = entries.map((entry) => entry.at(-1) as string);
  const byNode = new Map(entries.flatMap(([role = '', node]) => (node === undefined ? [] : [[node, role]])));
  const known = [...new Set(byNode.values())];
  const select = (field: string, roles: readonly string[] | undefined): string[] => {
    const unknown = roles?.find((role) => !known.includes(role));
    if (unknown === undefined) return nodes.filter((node) => roles?.includes(byNode.get(node) ?? '') ?? true);
    const problem =
      known.length > 0
        ? `unknown role ${JSON.stringify(unknown)}; the roles are ${known.join(', ')}`
        : `no node has the role ${unknown}; name the nodes by role, as in nodes: { ${unknown}: ['name'] } or --nodes ${unknown}=name`;
    throw new ChaosError('bad_arguments', `${field}: ${problem}`);
  };
  const faults: readonly unknown[] = Array.isArray(test.nemesis) ? test.nemesis : [];
  select(
    'nemesis',
    faults.filter((fault) => typeof fault === 'string').flatMap((name) => roleOfFault(name) ?? []),
  );
  if (needsClientRoles && known.length > 1 && clientRoles === undefined)
    throw new ChaosError(
      'bad_arguments',
      `clientRoles: expected the roles that clients connect to, chosen from ${known.join(', ')}`,
    );
  return {
    nodes,
    byNode,
    withClients: select('clientRoles', clientRoles),
    withFaults: select('faultRoles', faultRoles),
  };
}

/** The same environment, whose nodes carry their roles. */
export function withRoles(environment: Environment, roles: Roles): Environment {
  if (roles.byNode.size === 0) return environment;
  return EnvironmentWrapper.of(environment).extend({
    get nodes() {
      return environment.nodes.map((node) => nodeWithRole(node, roles));
    },
  });
}

export function nodeWithRole(node: NodeAddress, { byNode, withClients, withFaults }: Roles): NodeAddress {
  const name = node.service ?? node.id;
  const role = byNode.get(name);
  if (role === undefined) return node;
  return { ...node, role, hasClients: withClients.includes(name), suffersFaults: withFaults.includes(name) };
}
