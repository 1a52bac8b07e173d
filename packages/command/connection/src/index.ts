/** The nodes that a command talks to, and the credential that it sends them. */

export { Connection, type ConnectionOptions, type Invocation } from './connection.ts'
export { loginFileOf, readLogins, type SavedLogin } from './credentials/login-file.ts'
export { latestTokenIn, tokenIn, tokensForChild, tokensIn } from './credentials/token-text.ts'
export { dashboardLink } from './login/dashboard.ts'
export { type DataOptions, dataFolder, namedDataFolder, nodeConfig, withDataOptions } from './nodes/data-folder.ts'
export { isEditorUrl, NOT_FOR_COMMANDS } from './nodes/editor-url.ts'
export {
  ADMIN_TOKEN_FILE,
  CA_FILE,
  MACHINES_FILE,
  type Machine,
  type Machines,
  MESH_PORT,
  type Place,
  readMachines,
  saveMachines,
  shortPath,
  urlOf,
} from './nodes/machines-file.ts'
export { readContexts, type SavedCluster, savedName, writeContexts } from './nodes/named-contexts.ts'
export { type ChosenRegistries, checkRegistries, DEFAULT_REGISTRY } from './nodes/registry.ts'
export { certificatesIn, readCas, readPemBlocks } from './nodes/trust.ts'
export { allEntities, allTombstones } from './requests/all-entries.ts'
export { type Answer, printAnswer, type WatchOptions, withWatchOption } from './requests/answer.ts'
export { agreement, askAll, type NodeAnswer } from './requests/ask-all.ts'
export { type ClusterView, clusterViews, howToName } from './requests/cluster-views.ts'
export {
  reportRestriction,
  requireDone,
  riskOfLoss,
  type StrictOptions,
  spreadJson,
  type Unmatched,
  warnOfUnconfirmed,
  withStrictOption,
} from './requests/restriction.ts'
export {
  adminClient,
  adminToken,
  givenToken,
  hasGivenToken,
  registrationToken,
  tokenWithoutLogin,
  withTokenOption,
} from './rights/admin-token.ts'
export {
  clusterKey,
  clusterKeyIfAny,
  ForeignKeyError,
  hasClusterKey,
  invitationsOfKey,
  isAtThisMachine,
  namesKey,
  withClusterKey,
  withKeyOrToken,
} from './rights/cluster-key.ts'
export { answerFacts, developerInUse, fullName, signerInUse, teamInUse } from './rights/developer.ts'
export { describeToken, mayOnlyCall, rightsOf } from './rights/own-token.ts'
export { lifetimeMs, limitedScopes, scopeOption, toolsOption } from './rights/token-options.ts'
export type { LoadVerb, Verb } from './verb.ts'
