import { described } from './option-reader.ts';
import { oneOf, path, share, truth, webUrl } from './option-types.ts';

/** The options for what a server reports: its audit log, its traces and its log. */
export const reportingOptions = {
  'audit-log': described(path(), {
    description:
      'File to append a JSON line to for every write and every refused request: who, from where, which keys, result. SIGHUP reopens it',
    placeholder: 'path',
    defaultText: 'none',
  }),
  'audit-reads': described(truth(), {
    description: 'Also record reads in --audit-log',
    default: false,
  }),
  'trace-url': described(webUrl(), {
    description: 'Collector to send traces to, by OTLP over HTTP, such as http://collector:4318',
    placeholder: 'url',
    defaultText: 'none',
  }),
  'trace-ratio': described(share(), {
    description: 'Share of requests to trace, from 0 to 1, among those that the client does not trace itself',
    placeholder: 'share',
    default: 0.001,
  }),
  'log-level': described(oneOf('trace', 'debug', 'info', 'warn', 'error', 'fatal', 'silent'), {
    description: 'Minimum severity of log lines: trace, debug, info, warn, error, fatal or silent',
    placeholder: 'level',
    default: 'info',
  }),
  'log-format': described(oneOf('json', 'pretty'), {
    description: 'json (one object per line) or pretty (readable text)',
    placeholder: 'format',
    default: 'json',
  }),
};
