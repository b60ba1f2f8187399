import { expect, it } from 'vitest';

import { readNetem } from './netem.ts';

/** From iproute2 6.1 on Linux 6.1, after 40 datagrams of 1,000 bytes. */
const SHOWN = [
  'qdisc htb 5ea: root refcnt 2 r2q 10 default 0 direct_packets_stat 2 direct_qlen 1000',
  ' Sent 34588 bytes 36 pkt (dropped 6, overlimits 33 requeues 0) ',
  ' backlog 0b 0p requeues 0',
  'qdisc netem 1000: parent 5ea:1000 limit 32',
  ' Sent 34476 bytes 34 pkt (dropped 6, overlimits 0 requeues 0) ',
  ' backlog 0b 0p requeues 0',
  'class htb 5ea:1000 root leaf 1000: prio 0 rate 32Kbit ceil 32Kbit burst 1600b cburst 1600b ',
  ' Sent 34476 bytes 34 pkt (dropped 6, overlimits 33 requeues 0) ',
  ' backlog 0b 0p requeues 0',
  ' lended: 34 borrowed: 0 giants: 0',
  ' tokens: -3960087 ctokens: -3960087',
].join('\n');

it('readNetem reads the counts of one link from the output of tc, and ignores the packets that passed unshaped', () => {
  expect([0, 1].map((index) => readNetem(SHOWN, index))).toEqual([
    { sent: 34, dropped: 6, overlimits: 33 },
    { sent: 0, dropped: 0, overlimits: 0 },
  ]);
});
