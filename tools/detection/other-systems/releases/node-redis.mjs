import { appTest, redis } from './app-test.mjs';

export default appTest('node-redis', { database: redis });
