/** Commands for the owners of services, their rules and alerts, and the look-ups and words that other commands share. */

export {
  ambiguous,
  ENTITY,
  ENTITY_OR_OWN,
  findEntity,
  findEntityToChange,
  findSubjects,
  ownersClient,
  SERVICE_OR_OWN,
} from './find/find-entity.ts'
export { anyRoute, entityIdsOf, findNamed, findService, type Named } from './find/find-service.ts'
export { getAnywhere } from './find/get-anywhere.ts'
export { nameMeantBy, resolveOrSuggest, serviceMeantBy } from './find/meant-name.ts'
export { useSentence } from './find/service-use.ts'
export { createKey, entityKey, watcherKey } from './key-files/entity-key.ts'
export { keyView, proofFor, signsFor } from './key-files/identity.ts'
export { type ProfileOptions, profileFields, withProfileOptions } from './key-files/profile-options.ts'
export { showService } from './owners/service-info.ts'
export { removeService } from './owners/service-remove.ts'
export { disableService, rulesOf } from './rules/rules.ts'
export {
  callsInWords,
  countsInWords,
  healthIn,
  healthInWords,
  painted,
  stateOfService,
  statusInWords,
} from './words/health.ts'
export { ruleCaveats } from './words/rules.ts'
export { fullNameOf, SERVICE_ARGUMENT, teamAndNameIn } from './words/service.ts'
export { listNotes, serviceTable } from './words/service-table.ts'
export { clockTime, type Transition, timelineLine, timelineOf } from './words/timeline.ts'
export {
  changeLines,
  countText,
  shortHash,
  type ToolsAnswer,
  type ToolsDiff,
  toolLines,
  variantLines,
} from './words/tools.ts'
export { percentText, type UptimeReport, uptimeLines } from './words/uptime.ts'
