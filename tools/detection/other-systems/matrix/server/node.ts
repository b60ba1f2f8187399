import type { Message, Ports } from './ports.ts';
import { Replica } from './replica.ts';
import { REQUEST_DEFECTS, type Handler } from './request-defects.ts';
import type { NodeSettings } from './settings.ts';

export interface RunningNode {
  readonly handle: Handler;
  receive(message: Message): void;
  status(): { readonly isLeader: boolean; readonly term: number };
}

/** Starts one node of the server from the state on its disk. */
export function startNode(settings: NodeSettings, ports: Ports): RunningNode {
  const replica = new Replica(settings, ports);
  const { id, defect } = settings;
  const defective = defect?.node === id ? REQUEST_DEFECTS[defect.name]?.(replica, ports) : undefined;
  return {
    handle: defective ?? ((command, respond) => replica.submit(command, respond)),
    receive: (message) => replica.raft.receive(message),
    status: () => ({ isLeader: replica.raft.isLeader, term: replica.log.term }),
  };
}
