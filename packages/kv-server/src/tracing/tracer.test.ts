import { DEFAULT_LIMITS, encodeCommand, traceIn, type Reply } from '@seaworthy/client/wire';
import { VirtualClock } from '@seaworthy/core/testing';
import { expect, it } from 'vitest';

import { INITIAL_SETTINGS } from '../machine/entries/settings.ts';
import { tracesIn } from '../machine/entries/traces.ts';
import { KvStateMachine } from '../machine/kv-state-machine.ts';
import { KvService } from '../service/kv-service.ts';
import { FakeNode } from '../testing/fake-node.ts';
import { Tracer } from './tracer.ts';

const PARENT = traceIn('00-0af7651916cd43dd8448eb211c80319c-b7ad6b7169203331-01');
const put = (): Uint8Array => encodeCommand({ op: 'put', key: Buffer.from('a'), value: Buffer.from('1') });

interface Sent {
  resourceSpans: { scopeSpans: { spans: Record<string, unknown>[] }[] }[];
}

function setUp(ratio: number) {
  const clock = new VirtualClock();
  let number = 0;
  const sent: string[] = [];
  const warnings: string[] = [];
  const collector = { isUp: true };
  const tracer = new Tracer({
    clock,
    random: { uint32: () => ++number },
    ratio,
    node: 'n1',
    send: async (body) => {
      if (!collector.isUp) throw new Error('connection refused');
      sent.push(body);
      return Promise.resolve();
    },
    onWarning: (message) => warnings.push(message),
  });
  const machine = new KvStateMachine();
  const node = new FakeNode(machine, clock);
  const options = { limits: DEFAULT_LIMITS, settings: INITIAL_SETTINGS, findUrl: () => null, tracer };
  const service = new KvService({ stateMachine: machine, clock, ...options });
  service.attach(node);
  clock.runDeferred();
  const entries: Uint8Array[] = [];
  const propose = node.propose.bind(node);
  node.propose = (command, respond) => {
    entries.push(command);
    propose(command, respond);
  };
  const ask = (trace = PARENT): Reply[] => {
    const replies: Reply[] = [];
    service.together(() => {
      for (const each of [trace, undefined])
        service.execute(put(), (reply) => replies.push(reply), {
          caller: {
            door: 'http',
            from: '',
            trace: each,
          },
        });
    });
    clock.runDeferred();
    return replies;
  };
  const spans = async (): Promise<Record<string, unknown>[]> => {
    await tracer.close();
    return sent.flatMap((body) => (JSON.parse(body) as Sent).resourceSpans[0]?.scopeSpans[0]?.spans ?? []);
  };
  return { ask, spans, entries, collector, warnings, machine, tracer, clock };
}

it("the tracer continues the client's trace, and passes it to the replicas through the log", async () => {
  const { ask, spans, entries, machine } = setUp(0);
  expect(ask()).toMatchObject([{ ok: true }, { ok: true }]);
  expect(machine.revision).toBe(2);
  const [span, ...others] = await spans();
  expect(others).toEqual([]);
  expect(span).toMatchObject({
    name: 'seaworthy put',
    kind: 2,
    traceId: PARENT?.traceId,
    parentSpanId: PARENT?.spanId,
  });
  expect(span?.['startTimeUnixNano']).toMatch(/^\d+000$/);
  const { traceId, spanId } = span as { traceId: string; spanId: string };
  expect(entries.flatMap(tracesIn)).toEqual([{ traceId, spanId }]);
});

it('the tracer samples requests that are not part of a trace at the configured ratio', async () => {
  const { ask, spans } = setUp(1);
  ask(undefined);
  expect(await spans()).toHaveLength(2);
  expect(tracesIn(put())).toEqual([]);
});

it('the tracer warns only once that spans cannot be sent', async () => {
  const { ask, collector, warnings, tracer } = setUp(1);
  collector.isUp = false;
  for (let round = 0; round < 3; round++) {
    ask();
    await tracer.close();
  }
  expect(warnings).toEqual(['traces cannot be sent, and are dropped: connection refused']);
});

it.each([
  ['', undefined],
  ['00-0af7651916cd43dd8448eb211c80319c-b7ad6b7169203331-00', undefined],
  ['00-00000000000000000000000000000000-b7ad6b7169203331-01', undefined],
  ['ff-0af7651916cd43dd8448eb211c80319c-b7ad6b7169203331-01', undefined],
  ['00-0af7651916cd43dd8448eb211c80319c-b7ad6b7169203331-01-more', undefined],
  ['00-0af7651916cd43dd8448eb211c80319c-b7ad6b7169203331-01', { ...PARENT, spanId: 'b7ad6b7169203331' }],
  ['cc-0af7651916cd43dd8448eb211c80319c-b7ad6b7169203331-03-more', PARENT],
])('traceIn handles the traceparent header %j', (header, expected) => {
  expect(traceIn(header)).toEqual(expected);
});
