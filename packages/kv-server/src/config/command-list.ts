/** The commands of `seaworthy-server`. Their dispatch and every list of them are made from this. */
export const COMMANDS = {
  run: {
    operands: '',
    summary: 'one node of a cluster; the word run is optional',
    example: '--node-id n1 --data-dir data/n1 --listen-clients 127.0.0.1:7400',
  },
  up: { operands: '', summary: 'a local cluster, each node a process', example: '--nodes 5 --ephemeral' },
  inspect: { operands: 'DIR', summary: 'what a data directory holds, verified', example: 'data/n1' },
  recover: {
    operands: 'DIR…',
    summary: 'a new cluster from what remains when a majority is lost for good',
    example: 'data/n1 data/n2 --yes',
  },
  restore: {
    operands: 'FILE',
    summary: 'a new cluster from a backup, or from a snapshot of etcd',
    example: 'monday.backup --node-id n1 --data-dir restored/n1',
  },
  certs: {
    operands: 'DIR [NODE]…',
    summary: 'certificates for servers and clients',
    example: 'certs n1=host-1 n2=host-2 n3=host-3 --client shop',
  },
} as const;

export type CommandName = keyof typeof COMMANDS;

/** What ends the help of a command. */
export function exampleOf(name: CommandName): string {
  return `\nExample:\n  seaworthy-server ${name} ${COMMANDS[name].example}\n`;
}
