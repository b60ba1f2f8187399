/**
 * The parts of error messages and warnings that name settings. The server's messages name flags, and those of
 * `startReplica` name options.
 */
export interface Remedies {
  /** The setting for a node's name. */
  readonly nodeId: string;
  /** The setting for the address that peers dial. */
  readonly advertisedAddress: string;
  /** The setting for the address on which a node listens for peers. */
  readonly listenAddress: string;
  /** The setting that lists the members. */
  readonly cluster: string;
  /** The setting for a name that the certificates of all nodes include. */
  readonly certificateName: string;
  /** The setting for the election timeout. */
  readonly electionTimeout: string;
  readonly otherCertificates: string;
  readonly checkCiphers: string;
  readonly joinInstead: string;
  readonly addAgain: string;
  readonly rejoin: string;
  readonly keepData: string;
  readonly reachNode: string;
  readonly recover: string;
  readonly completeRecovery: string;
  /** Advice on how to continue with the data in one directory instead of the majority's data. */
  readonly keepHistory: string;
}

export const SERVER_REMEDIES: Remedies = {
  nodeId: '--node-id',
  advertisedAddress: '--advertise-peers',
  listenAddress: '--listen-peers',
  cluster: '--cluster',
  certificateName: '--peer-tls-name',
  electionTimeout: '--election-timeout-ms',
  otherCertificates: ', or name other certificates for nodes with --peer-tls-dir',
  checkCiphers: ', and --tls-ciphers',
  joinInstead: 'Start this node with --join and a member of that cluster',
  addAgain: 'start it with an empty directory and --join HOST:PORT',
  rejoin: 'Use --cluster or --join HOST:PORT to rejoin them, or choose another --cluster-id',
  keepData: 'take that node out of --join or --cluster',
  reachNode:
    'Use the port of --listen-peers, not the client port. Or start the node with --join HOST:PORT, the peer address of a member, which adds it automatically',
  recover: 'stop the others and recover from their data: seaworthy-server recover DIRECTORY',
  completeRecovery: 'Complete it with seaworthy-server recover --yes and the path of the directory',
  keepHistory: 'stop all nodes and run seaworthy-server recover with this directory alone',
};

export const REPLICA_REMEDIES: Remedies = {
  nodeId: '`id`',
  advertisedAddress: 'its address in `cluster`',
  listenAddress: 'address in `cluster`',
  cluster: '`cluster`',
  certificateName: '`tls.name`',
  electionTimeout: '`electionTimeoutMs`',
  otherCertificates: '',
  checkCiphers: '',
  joinInstead: 'List a running member of that cluster in `cluster`',
  addAgain: 'start it with an empty `dataDirectory` and a running member in `cluster`',
  rejoin: 'List them in `cluster` to rejoin them, or choose another `clusterId`',
  keepData: 'list the members of its own cluster',
  reachNode: 'Check its address in `cluster`, and that the members can reach it there',
  recover:
    'stop all members, call recoverReplica() on the one with the latest log, and start the others with empty directories',
  completeRecovery: 'Call recoverReplica() again, or restoreReplica() if that was the call',
  keepHistory:
    'stop all members, call recoverReplica() on this one, and start the others with empty directories',
};
