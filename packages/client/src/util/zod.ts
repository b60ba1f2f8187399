// The parts of zod that the client uses. The build bundles them into this module, because importing zod itself would
// load its messages in 60 languages at every start of a user's program. Users therefore need not install zod.
export { custom, optional, strictObject, type ZodMiniType } from 'zod/mini';
