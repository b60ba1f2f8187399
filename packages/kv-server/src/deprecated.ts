// Deprecated names from earlier releases. Each has a replacement, and keeps working.
import type { StartRefusal } from '@seaworthy/replica/internal';

import type { ClientApis } from './api/listener/client-listener.ts';
import { createHttpApi, type HttpApiOptions } from './api/listener/http-api.ts';
import type { NativeApiOptions, ProtocolViolation } from './api/native/native-api.ts';
import type { NodeProbe, NodeReport } from './health/node-report.ts';
import type { ReplyCallback } from './util/reply-callback.ts';

/** @deprecated Use {@link ClientApis}. */
export type ClientDoors = ClientApis;

/** @deprecated Use {@link HttpApiOptions}. */
export type HttpDoorOptions = HttpApiOptions;

/** @internal @deprecated Use {@link NodeReport}. */
export type Look = NodeReport;

/** @deprecated Use {@link NativeApiOptions}. */
export type NativeDoorOptions = NativeApiOptions;

/** @deprecated Use {@link ProtocolViolation}. */
export type Offence = ProtocolViolation;

/** @deprecated Use {@link StartRefusal}. */
export type PlaceRefusal = StartRefusal;

/** @deprecated Use {@link ReplyCallback}. */
export type Settle = ReplyCallback;

/** @internal @deprecated Use {@link NodeProbe}. */
export type Sight = NodeProbe;

export {
  /** @deprecated Use `NativeApi`. */
  NativeApi as NativeDoor,
} from './api/native/native-api.ts';

/** @deprecated Use {@link createHttpApi}. */
export const createHttpDoor: typeof createHttpApi = createHttpApi;
