import { isSeaworthyError, type Client } from '@seaworthy/client';

import { attempt } from './host.ts';

/**
 * Describes a wrong report by `doctor` or `status` about a cluster whose members are all running. Null if the reports
 * are correct.
 */
export async function findDiagnosticsError(client: Client): Promise<string | null> {
  const findings = await attempt(client.examine());
  if (isSeaworthyError(findings)) return `doctor failed: ${findings.message}`;
  const wrong = findings.find(({ about, level }) => about === 'nodes' && level === 'bad');
  if (wrong !== undefined) return `doctor says: ${wrong.text}`;
  const list = await attempt(client.members.list());
  if (isSeaworthyError(list)) return `the members cannot be listed: ${list.message}`;
  for (const member of list.members) {
    const status = await attempt(client.members.status(member));
    if (isSeaworthyError(status)) return `${member.id} has no status: ${status.message}`;
    if (status.node !== member.id) return `${member.id} has the status of ${status.node}`;
  }
  return null;
}
