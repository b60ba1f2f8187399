#!/usr/bin/env node
// The health check of an image without Perl; see health.pl.
const request = {
  socketPath: process.env.SEAWORTHY_HEALTH_SOCKET,
  path: '/readyz',
  signal: AbortSignal.timeout(3000),
};
process.exitCode = 1;
require('node:http')
  .get(request, (response) => {
    if (response.statusCode === 200) process.exitCode = 0;
    response.pipe(process.stdout);
  })
  .on('error', (error) => console.log(error.message));
