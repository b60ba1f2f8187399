import { expect, it } from 'vitest';

import { readCounter } from './packet-filter.ts';

it('reads the bytes of the nodes from a packet filter, and not those of the probes', () => {
  const saved = [
    '[3:150] -A SEAWORTHY_INPUT -s 198.18.0.11/32 -p udp -m udp --dport 17499 -j DROP',
    '[1:70] -A SEAWORTHY_INPUT -s 198.18.0.11/32 -p icmp -j DROP',
    '[2:120] -A SEAWORTHY_INPUT -s 198.18.0.11/32 -j DROP',
    '[9:900] -A SEAWORTHY_INPUT -s 198.18.0.12/32 -j RETURN',
  ].join('\n');
  expect(['198.18.0.11', '198.18.0.12', '198.18.0.1'].map((from) => readCounter(saved, from))).toEqual([
    { arrived: 0, lost: 120 },
    { arrived: 900, lost: 0 },
    undefined,
  ]);
});
