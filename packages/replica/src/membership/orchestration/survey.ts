import { parsePeerInfo, unlessRefused, type PeerInfo } from '../peer-requests.ts';
import type { PeerNetwork } from '../peers.ts';

/** Asks the nodes at these addresses to describe themselves. Nodes that do not answer are left out. */
export async function survey(
  network: Pick<PeerNetwork, 'ask'>,
  addresses: readonly string[],
): Promise<readonly PeerInfo[]> {
  const answers = await Promise.allSettled(
    addresses.map(async (address) =>
      parsePeerInfo(unlessRefused(await network.ask(address, { ask: 'who' }))),
    ),
  );
  return answers.flatMap((answer) => (answer.status === 'fulfilled' ? [answer.value] : []));
}
