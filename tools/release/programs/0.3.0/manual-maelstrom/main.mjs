// The manual's command for a program that was written for Maelstrom.
// Slow.
import { execFileSync } from 'node:child_process';

const flags = '-w broadcast --bin broadcast.mjs --node-count 5 --time-limit 20 --rate 10 --nemesis partition';
execFileSync('seaworthy-chaos', ['test', ...flags.split(' '), '--store', 'store'], { stdio: 'inherit' });
