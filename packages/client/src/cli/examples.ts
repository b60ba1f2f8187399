import type { Command } from 'commander';

/**
 * The examples shown in the help. A test requires an example for each command, and checks that the parser accepts it.
 */
const EXAMPLES = [
  'get users/ann',
  'put users/ann admin --if-absent',
  'append log started',
  'del --prefix users/',
  'cas users/ann guest admin',
  'incr visits 5',
  'list users/ --limit 10',
  'watch users/ --previous',
  'txn < transaction.json',
  'compact 1200',
  'lease grant 30s',
  'lease renew 7',
  'lease keep 7',
  'lease revoke 7',
  'lease show 7',
  'lease list --json',
  'lock migration --ttl 30s -- npm run migrate',
  'elect scheduler host-1',
  'status --endpoints host-1:7400',
  'doctor --endpoints host-1:7400',
  'member list --json',
  'member add host-4:7500',
  'member replace n2 host-4:7500',
  'member remove n2',
  'member promote n4',
  'member move-leader n3',
  'access status --json',
  'access on --endpoints host-1:7400',
  'access off --endpoints host-1:7400',
  'user list --json',
  'user set ann --role shop --password',
  'user delete ann',
  'role list --json',
  'role set shop --readwrite shop/ --read config/',
  'role delete shop',
  'token create shop --ttl 90d',
  'token list --json',
  'token delete 3f9a1c0e7b52d846',
  'backup monday.backup',
  'backup s3://bucket/prod --continuous --key-file key',
  'backup verify monday.backup',
  'export users/ > users.jsonl',
  'import users.jsonl --skip-existing',
  'import users.jsonl --replace users/',
  'bench --shape 90/10 --in-flight 1000',
  'completion bash > seaworthy.bash',
];

/** The examples at the end of a command's help. A group, such as `member`, shows the examples of its commands. */
export function examplesOf(command: Command): string {
  const words: string[] = [];
  for (let each = command; each.parent !== null; each = each.parent) words.unshift(each.name());
  const lines = EXAMPLES.filter((line) => line.startsWith(`${words.join(' ') || 'put'} `));
  return [`\nExample${lines.length > 1 ? 's' : ''}:`, ...lines].join('\n  seaworthy ');
}
