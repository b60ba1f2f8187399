/** The events of a client's connection to the leader, or to the follower that forwards to it. */
export interface ClientEvents {
  /** A connection is in use. */
  connect: { readonly endpoint: string; readonly node: string };
  /** The connection is no longer in use: it failed, its server no longer leads, or another member answers sooner. */
  disconnect: { readonly endpoint: string; readonly node: string; readonly reason: string };
  /** The servers report a new leader. */
  leaderChange: { readonly leader: string; readonly previous: string | null };
  /**
   * The client switched to a cluster that was restored, recovered or created again. Its leases,
   * locks and watches have ended.
   */
  clusterChange: { readonly endpoint: string; readonly node: string };
}

export type ClientListener<Name extends keyof ClientEvents> = (event: ClientEvents[Name]) => void;
