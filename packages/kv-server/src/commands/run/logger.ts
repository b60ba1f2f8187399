import type { Clock, NodeEvent } from '@seaworthy/core';
import { pino, stdSerializers, type DestinationStream, type Logger } from 'pino';

import type { Configuration } from '../../config/configuration.ts';
import { LogOutput } from './log-output.ts';
import { prettyLine } from './pretty-line.ts';

const STDOUT = 1;

/** A synchronous logger to standard output, so that a killed process loses no lines. */
export function createLogger(
  { nodeId, logLevel, logFormat }: Pick<Configuration, 'nodeId' | 'logLevel' | 'logFormat'>,
  clock: Clock,
  stdout: LogOutput = LogOutput.to(STDOUT),
): Logger {
  const pretty: DestinationStream = { write: (line) => stdout.write(prettyLine(line)) };
  const logger = pino(
    {
      level: logLevel,
      base: { node: nodeId },
      timestamp: () => `,"time":${Math.round(clock.wallNow())}`,
      formatters: { level: (label) => ({ level: label }) },
      // A value that is not an `Error` has already been serialized.
      serializers: { err: (error: unknown) => (error instanceof Error ? stdSerializers.err(error) : error) },
    },
    logFormat === 'json' ? stdout : pretty,
  );
  stdout.onAgain = (dropped, reason) => logger.warn({ dropped, reason }, 'log lines could not be written');
  return logger;
}

/** Logs a Raft event. External checkers of Raft's invariants parse these lines. */
export function logEvent(logger: Logger, clock: Clock, event: NodeEvent): void {
  const fields = {
    mono: clock.monotonicNow(),
    event: event.type === 'failed' ? describeFailure(event.error) : event,
  };
  if (event.type === 'failed') logger.error(fields, 'raft');
  else if (event.type === 'progress') logger.debug(fields, 'raft');
  else logger.info(fields, 'raft');
}

function describeFailure(error: Error): Record<string, unknown> {
  return { type: 'failed', error: error.message, ...('code' in error ? { code: error.code } : {}) };
}
