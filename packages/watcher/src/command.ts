/** For `rollcall run`. */
export { Fleet, type FleetInit } from './loop/fleet.ts'
export { Gate } from './loop/gate.ts'
export { Sessions } from './loop/sessions.ts'
export type { FleetEvent } from './loop/watched.ts'
export { check } from './probes/check.ts'
export { detect } from './probes/detect.ts'
export { detectedFields } from './probes/fields.ts'
export { ANSWERS, dialable, fetchWith } from './probes/requests.ts'
export { StdioServer } from './probes/stdio.ts'
export * from './probes/types.ts'
export { Descendants, RUN_VARIABLE } from './process/descendants.ts'
export { DockerEngine } from './sources/docker/engine.ts'
export { followDocker } from './sources/docker/source.ts'
export { FollowedFile } from './sources/follow-file.ts'
export type { Service } from './sources/service.ts'
export const listenToMcp: typeof import('./probes/mcp-http.ts').listenToMcp = async (...args) =>
  (await import('./probes/mcp-http.ts')).listenToMcp(...args)
