import { expect, it } from 'vitest';

import { unknownVariables } from './variables.ts';

it.each([
  ['SEAWORTHY_ROOT_PASSWORD', 'secret', 'did you mean SEAWORTHY_ROOT_PASSWORD_FILE?'],
  ['SEAWORTHY_ENDPOINT', 'a:1', 'did you mean SEAWORTHY_ENDPOINTS?'],
  ['SEAWORTHY_PORT', '7400', 'unset it, or see --help'],
])('the variable %s=%s is unknown', (name, value, advice) => {
  expect(unknownVariables({ [name]: value })).toEqual([
    `environment variable ${name}: unknown option; ${advice}`,
  ]);
});

it.each(['SEAWORTHY', 'SEAWORTHY_SHOP_PEERS'])('the variables of the Service %s are accepted', (service) => {
  const variables = {
    SERVICE_HOST: '10.0.0.1',
    SERVICE_PORT: '2379',
    SERVICE_PORT_ETCD_CLIENTS: '2379',
    PORT: 'tcp://10.0.0.1:2379',
    PORT_2379_TCP: 'tcp://10.0.0.1:2379',
    PORT_2379_TCP_PROTO: 'tcp',
    PORT_2379_TCP_PORT: '2379',
    PORT_2379_TCP_ADDR: '10.0.0.1',
  };
  const env = Object.entries(variables).map(([name, value]) => [`${service}_${name}`, value] as const);
  expect(unknownVariables(Object.fromEntries(env))).toEqual([]);
});

it('variables that are empty, of other programs or of our other commands are accepted', () => {
  const env = { SEAWORTHY_ODD: '', PATH: '/', SEAWORTHY_DATA_DIR: '/', SEAWORTHY_LOCK_TOKEN: '1' };
  expect(unknownVariables(env)).toEqual([]);
});
