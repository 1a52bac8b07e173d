/** For `rollcall import`, which writes the file of a watcher. */

export { isSecretName, likelySecrets, logPrefixOf, withoutSecrets } from '@rollcall/upstream'
export { serviceNameOf } from './loop/teams.ts'
export { detectOAuth, detectRemote } from './probes/detect-remote.ts'
export { detectedFields } from './probes/fields.ts'
export { detectStdio } from './probes/stdio.ts'
export type { Detection } from './probes/types.ts'
export { EXCESS, FILE_LIMITS, TextError } from './sources/file-limits.ts'
export { parseFileService } from './sources/local-server.ts'
export { parseService, ServiceError } from './sources/service.ts'
export { parseServices, parseServicesFile, readLargeText } from './sources/services-file.ts'
export { type Addition, EditedYaml } from './sources/yaml-edits.ts'
export { keyOf } from './target.ts'
