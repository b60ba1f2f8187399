/** What a client tells about its connection to the leader. */
export interface ClientEvents {
  /** A connection is in use. */
  connect: { readonly endpoint: string; readonly node: string };
  /** It is so no more: it failed, or its server does not lead any more. */
  disconnect: { readonly endpoint: string; readonly node: string; readonly reason: string };
  /** Another node than before leads, as far as servers tell. */
  leaderChange: { readonly leader: string; readonly previous: string | null };
  /** The client goes on with a cluster that was restored, recovered or begun anew. Its leases, locks and watches have ended. */
  clusterChange: { readonly endpoint: string; readonly node: string };
}

export type ClientListener<Name extends keyof ClientEvents> = (event: ClientEvents[Name]) => void;
