import { cellCodec } from './codec.ts';
import { register } from './register.ts';
import type { CellModel } from './register.ts';

/**
 * The register model of Knossos and of Jepsen's etcd tests. It accepts only the operation names `read`, `write` and
 * `cas`.
 */
export const casRegister: CellModel = {
  ...register,
  name: 'cas-register',
  ...cellCodec({ functions: { read: 'read', write: 'write', cas: 'cas' }, keyRequired: false }),
};
