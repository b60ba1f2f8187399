import { ChaosError } from '../../../errors.ts';
import { NamespaceNetwork } from './namespaces/namespace-network.ts';
import type { LocalNetwork, LocalNetworkOptions } from './local-network.ts';
import { ProxiedNetwork } from './proxied-network.ts';

/** `best`: namespaces where they work, else proxies. */
export type NetworkChoice = 'namespaces' | 'proxies' | 'best';

export interface ChosenNetwork {
  readonly network: LocalNetwork;
  /** A description of the kind of network, such as `in network namespaces`. */
  readonly kind: string;
  /** Why namespaces were not used, although they were preferred. */
  readonly obstacle?: string;
}

export async function createNetwork(
  choice: NetworkChoice,
  options: LocalNetworkOptions,
  nodes: readonly string[],
): Promise<ChosenNetwork> {
  if (choice === 'proxies') return await createProxies(options, nodes);
  try {
    return { network: await NamespaceNetwork.create(options, nodes), kind: 'in network namespaces' };
  } catch (error) {
    if (choice === 'namespaces' || !(error instanceof ChaosError)) throw error;
    return { ...(await createProxies(options, nodes)), obstacle: error.message };
  }
}

async function createProxies(options: LocalNetworkOptions, nodes: readonly string[]): Promise<ChosenNetwork> {
  const network = new ProxiedNetwork(options);
  await network.add(nodes).catch(async (error: unknown) => {
    await network.stop();
    throw error;
  });
  return { network, kind: 'behind proxies' };
}
