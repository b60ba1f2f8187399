import type { Clock, NodeEvent } from '@seaworthy/core';
import { pino, stdSerializers, type DestinationStream, type Logger } from 'pino';

import type { Configuration } from '../../config/configuration.ts';
import { LogOutput } from './log-output.ts';
import { prettyLine } from './pretty-line.ts';

const STDOUT = 1;

/**
 * A logger to standard output. Lines are written before the call returns, so that a process that is killed has said
 * everything that it did.
 */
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
      // What is no error is one that was described already.
      serializers: { err: (error: unknown) => (error instanceof Error ? stdSerializers.err(error) : error) },
    },
    logFormat === 'json' ? stdout : pretty,
  );
  stdout.onAgain = (dropped, reason) => logger.warn({ dropped, reason }, 'log lines could not be written');
  return logger;
}

/** One line for everything that happens to a node; whoever checks Raft's invariants from outside reads these. */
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
