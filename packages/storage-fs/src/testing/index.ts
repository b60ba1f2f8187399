/**
 * An in-memory file system that loses, tears and corrupts data, and fails calls, on demand. Use it to test code that is
 * built on `@seaworthy/storage-fs`, or on its `FileSystem` port.
 *
 * @packageDocumentation
 */
export { FaultPlan, type Fault, type FileOperation, type Step } from './fault-plan.ts';
export { SimulatedFileSystem, type SimulatedFileSystemOptions } from './simulated-file-system.ts';
export type { Survival } from './simulated-file.ts';
export type { Damage, DamageOptions } from './damage.ts';
