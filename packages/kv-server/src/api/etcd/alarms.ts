import type { Alarm } from '../../machine/alarms.ts';
import { probeRead } from '../../service/probe-read.ts';
import type { Message } from '../grpc/message-type.ts';
import type { CallContext } from '../grpc/method.ts';
import { GrpcError } from '../grpc/status.ts';
import { asEtcd } from './cluster.ts';
import { ALARM_ACTIONS, ALARM_KINDS, type alarmRequest } from './messages.ts';
import type { EtcdStore } from './store.ts';

/**
 * The alarms that this member reports. Besides the alarms that an operator has activated, the member reports NOSPACE
 * while the store is full, and CORRUPT while its data differs from that of the majority. These two automatic alarms end
 * when their cause ends. The automatic CORRUPT alarm blocks no writes, because the majority's data is sound.
 */
export class EtcdAlarms {
  readonly #store: EtcdStore;
  readonly #isOutvoted: () => boolean;

  constructor(store: EtcdStore, isOutvoted: () => boolean) {
    this.#store = store;
    this.#isOutvoted = isOutvoted;
  }

  get all(): readonly Alarm[] {
    const { machine, memberId } = this.#store;
    const member = String(memberId);
    const all = [...machine.alarms.all];
    const add = (kind: Alarm['kind']): void => {
      if (!all.some((alarm) => alarm.kind === kind && alarm.member === member)) all.push({ kind, member });
    };
    if (this.#isOutvoted()) add('CORRUPT');
    if (machine.store.isFull) add('NOSPACE');
    return all;
  }

  /** Resolves with the alarms that a request lists, activates or disarms. Rejects with a `GrpcError`. */
  async answer(request: Message<typeof alarmRequest.fields>, call: CallContext): Promise<readonly Alarm[]> {
    const store = this.#store;
    const { machine, service } = store;
    const action = ALARM_ACTIONS[request.action];
    const kind = ALARM_KINDS[request.alarm];
    if (action === undefined || kind === undefined)
      throw new GrpcError('invalidArgument', 'the alarm or the action is unknown');
    // Catch up first, so that an alarm that was changed through another member is visible here. Without a leader,
    // answer from this member's own state, which is still useful.
    if (service.leader !== null) await probeRead(service, false);
    if (action === 'GET') return this.all.filter((alarm) => kind === 'NONE' || alarm.kind === kind);
    await asEtcd(store, call, () => service.privileges.requireRoot(call.caller, 'alarm'));
    if (kind === 'NONE') return [];
    const alarm = { kind, member: String(BigInt.asUintN(64, BigInt(request.memberID))) };
    const isActive = action === 'ACTIVATE';
    await asEtcd(store, call, () => service.privileges.catchUp());
    if (!isActive && !machine.alarms.all.some((each) => each.kind === kind && each.member === alarm.member))
      return [];
    const change = { do: 'set-alarm', alarm, isActive } as const;
    await asEtcd(store, call, () => service.privileges.request(call.caller, change));
    return [alarm];
  }
}
