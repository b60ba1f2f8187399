import { appTest } from './app-test.mjs';
import postgres from './postgres.mjs';

const { ports, setUp, command, user } = postgres.definition.system;

export default appTest('pg', { database: { ports, setUp, command }, user });
