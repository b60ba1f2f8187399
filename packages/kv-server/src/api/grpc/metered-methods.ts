import type { Clock } from '@seaworthy/core';

import type { GrpcMeter } from '../../health/grpc-meter.ts';
import type { Method, StreamMethod, UnaryMethod } from './method.ts';
import { GrpcError, type GrpcCode } from './status.ts';

/**
 * Counts the start of a call, and returns the function that counts its end. Only the first call of that function
 * counts.
 */
type Begin = () => (code: GrpcCode) => void;

/**
 * Wraps the methods so that their calls are counted. This is for the JSON gateway, whose calls etcd counts as gRPC
 * calls. A `GrpcCall` does not use the wrapper. It counts itself, because it can end before its method does.
 */
export function meteredMethods(
  methods: ReadonlyMap<string, Method>,
  meter: GrpcMeter,
  clock: Clock,
): ReadonlyMap<string, Method> {
  const metered = new Map<string, Method>();
  for (const [path, method] of methods) {
    const begin: Begin = () => {
      const [calls, since] = [meter.begin(path, method), clock.monotonicNow()];
      let isOver = false;
      return (code) => {
        if (!isOver) calls.end(code, clock.monotonicNow() - since);
        isOver = true;
      };
    };
    metered.set(path, method.kind === 'unary' ? meteredUnary(method, begin) : meteredStream(method, begin));
  }
  return metered;
}

function meteredUnary(method: UnaryMethod, begin: Begin): UnaryMethod {
  const answer: UnaryMethod['answer'] = async (request, context, onGone) => {
    const end = begin();
    try {
      const response = await method.answer(request, context, onGone);
      end('ok');
      return response;
    } catch (error) {
      end(context.isCancelled?.() === true ? 'canceled' : codeOf(error));
      throw error;
    }
  };
  const { kind, request, response, isLongRunning } = method;
  return { kind, request, response, isLongRunning, answer };
}

function meteredStream(method: StreamMethod, begin: Begin): StreamMethod {
  const open: StreamMethod['open'] = (outgoing, context) => {
    const end = begin();
    const failing = <Result>(run: () => Result): Result => {
      try {
        return run();
      } catch (error) {
        end(codeOf(error));
        throw error;
      }
    };
    const counted: typeof outgoing = {
      send: (response) => outgoing.send(response),
      sendShared: (shared, own) => outgoing.sendShared(shared, own),
      end: () => {
        end('ok');
        outgoing.end();
      },
      fail: (error) => {
        end(codeOf(error));
        outgoing.fail(error);
      },
    };
    const incoming = failing(() => method.open(counted, context));
    return {
      onMessage: (request) => failing(() => incoming.onMessage(request)),
      onEnd: () => incoming.onEnd(),
      onGone: () => {
        end('canceled');
        incoming.onGone();
      },
    };
  };
  return { ...method, open };
}

function codeOf(error: unknown): GrpcCode {
  return error instanceof GrpcError ? error.code : 'internal';
}
