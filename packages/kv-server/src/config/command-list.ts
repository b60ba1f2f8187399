/** The commands of `seaworthy-server`. The dispatch and every list of commands are derived from this table. */
export const COMMANDS = {
  run: {
    operands: '',
    summary: 'run one node of a cluster (the default command)',
    example: '--node-id n1 --data-dir data/n1 --listen-clients 127.0.0.1:7400',
  },
  up: {
    operands: '',
    summary: 'start a local cluster, with one process per node',
    example: '--nodes 5 --ephemeral',
  },
  inspect: { operands: 'DIR', summary: 'verify a data directory and show what it holds', example: 'data/n1' },
  recover: {
    operands: 'DIR…',
    summary: 'rebuild a cluster that has lost its majority for good',
    example: 'data/n1 data/n2 --yes',
  },
  restore: {
    operands: 'FILE',
    summary: 'create a cluster from a backup, an archive or an etcd snapshot',
    example: 'monday.backup --node-id n1 --data-dir restored/n1',
  },
  history: {
    operands: 'ARCHIVE KEY',
    summary: 'show who changed a key, and what it was before',
    example: 's3://bucket/prod config/limits --key-file key',
  },
  certs: {
    operands: 'DIR [NODE]…',
    summary: 'create or renew certificates for servers and clients',
    example: 'certs n1=host-1 n2=host-2 n3=host-3 --client shop',
  },
} as const;

export type CommandName = keyof typeof COMMANDS;

/** The example that ends the help of a command. */
export function exampleOf(name: CommandName): string {
  return `\nExample:\n  seaworthy-server ${name} ${COMMANDS[name].example}\n`;
}
