// Compares the server's own HTTP/2 and gRPC layer with `node:http2`. Both answer puts with a constant.
// npx nx run tools:bench http2 [--rounds 5] [--seconds 1.5]
import { startGrpcFloor, startNodeHttp2 } from '../clusters/floor.mjs';
import { readFlags } from '../flags.mjs';
import { measureGroup } from '../measure-group.mjs';
import { GROUPS } from '../shapes.mjs';
import { withWorkplace } from '../workplace.mjs';

const flags = readFlags();
const put = GROUPS.flatMap(({ shapes }) => shapes).find(({ name }) => name === 'put 256 B, 64 in flight');

await withWorkplace(flags.dir, async (workplace) => {
  const starters = [startGrpcFloor, startNodeHttp2];
  const [{ systems }] = await measureGroup(starters, [{ ...put, without: [] }], { ...flags, ...workplace });
  console.table(
    Object.entries(systems).map(([name, { perSecond, serverMicros }]) => ({
      server: name === 'floor' ? 'own layer' : name,
      'calls/s': perSecond.median,
      'server CPU per call, µs': serverMicros.median,
    })),
  );
});
