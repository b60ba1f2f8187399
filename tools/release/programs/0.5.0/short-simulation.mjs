// A smoke test simulates one seed for a few seconds, and relies on the exit code 0.
import { execFileSync } from 'node:child_process';

execFileSync('seaworthy-chaos', ['run', '--env', 'sim', '--seeds', '1', '--duration', '10s'], {
  stdio: 'inherit',
});
