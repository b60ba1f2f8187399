// The manual's fault for Redis, run by the command.
// Needs: redis-server, redis-cli
// Slow.
import { execFileSync } from 'node:child_process';

execFileSync('seaworthy-chaos', ['run', 'redis.mjs', '--store', 'store'], { stdio: 'inherit' });
