import { expect, it } from 'vitest';

import { readCounters } from './packet-filter.ts';

it('readCounters counts the bytes of the nodes separately from the bytes of the probes', () => {
  const saved = [
    '[3:150] -A SEAWORTHY_INPUT -s 198.18.0.11/32 -p udp -m udp --dport 17499 -j DROP',
    '[1:70] -A SEAWORTHY_INPUT -s 198.18.0.11/32 -p icmp -j DROP',
    '[2:120] -A SEAWORTHY_INPUT -s 198.18.0.11/32 -j DROP',
    '[9:900] -A SEAWORTHY_INPUT -s 198.18.0.12/32 -j RETURN',
  ].join('\n');
  expect(readCounters(saved)).toEqual([
    { source: '198.18.0.11', kind: 'probe', drops: true, packets: 3, bytes: 150 },
    { source: '198.18.0.11', kind: 'node', drops: true, packets: 2, bytes: 120 },
    { source: '198.18.0.12', kind: 'node', drops: false, packets: 9, bytes: 900 },
  ]);
});
