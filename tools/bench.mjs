// Runs one of the programs in `bench/commands`. The first lines of each program say what it measures, and list its
// flags.
// npx nx run tools:bench [NAME] [FLAGS OF THE BENCHMARK…]   (default: cluster)
import { BENCHMARKS } from './bench/benchmarks.mjs';

const hasName = process.argv[2]?.startsWith('-') === false;
// The benchmark reads the arguments that remain.
const [name] = hasName ? process.argv.splice(2, 1) : ['cluster'];

if (BENCHMARKS.includes(name)) await import(`./bench/commands/${name}.mjs`);
else {
  console.error(`There is no benchmark ${name}. Choose one of ${BENCHMARKS.join(', ')}.`);
  process.exitCode = 1;
}
