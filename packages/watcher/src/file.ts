/** For `rollcall import`, which writes the file of a watcher. */
export { Gate } from './loop/gate.ts'
export { detectedFields } from './probes/fields.ts'
export { detectStdio } from './probes/stdio.ts'
export { EXCESS, FILE_LIMITS, TextError } from './sources/file-limits.ts'
export { parseService, ServiceError } from './sources/service.ts'
export { parseServices, parseServicesFile, readLargeText } from './sources/services-file.ts'
export { keyOf } from './target.ts'
