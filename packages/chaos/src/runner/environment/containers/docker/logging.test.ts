import { expect, it } from 'vitest';

import { loggingFlags, loggingFor } from './logging.ts';

it.each([
  ['20.10.24+dfsg1', 'json-file'],
  ['5.4.2', 'json-file'],
  ['26.1.5', 'local'],
])(
  "the logging flags override the daemon's log driver and rotation on engine version %s",
  (version, driver) => {
    expect(loggingFlags(loggingFor(version))).toEqual([`--log-driver=${driver}`, '--log-opt=max-size=1000g']);
  },
);
