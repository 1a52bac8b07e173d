/** Limits for all external input, checked before memory is allocated. Names end with the unit. */
export const LIMITS = {
  // HTTP and sockets
  bodyBytesMax: 64 * 1024,
  frameBytesMax: 4 * 1024,
  healthBytesMax: 1024,
  sessionEntitiesMax: 256,
  requestIdCharsMax: 64,
  jsonDepthMax: 32,
  // Records of entities. Characters are Unicode code points.
  nameCharsMax: 100,
  summaryCharsMax: 4_000,
  categoryCharsMax: 64,
  tagsMax: 100,
  tagCharsMax: 64,
  urlCharsMax: 2048,
  versionCharsMax: 64,
  freeJsonBytesMax: 4 * 1024,
  nonceCharsMax: 64,
  timestampCharsMax: 40,
  // Fields of updates that a node carries without knowing them (V1). Older ones are dropped.
  unknownFieldsMax: 16,
  // One registration, and one operation per field, per name and per version of a name, each of at most `updateBytesMax`.
  operationsMax: 43,
  registrationBytesMax: 16 * 1024,
  updateBytesMax: 8 * 1024,
  deregistrationBytesMax: 512,
  recordBytesMax: 360 * 1024,
  // Records of developers: one registration and one operation per field.
  developerOperationsMax: 21,
  developerBytesMax: 176 * 1024,
  githubCharsMax: 100,
  // Names per entity and versions per name. Older ones are dropped.
  boundTagsMax: 20,
  namesMax: 8,
  nameVersionsMax: 8,
  toolsMax: 1_000,
  toolNameCharsMax: 512,
  instructionsCharsMax: 64_000,
  serverJsonBytesMax: 256 * 1024,
  // One value that a record names by its hash, as JSON in UTF-8.
  contentBytesMax: 1024 * 1024,
  // A request with all contents of a record. JSON escapes can triple their size.
  contentRequestBytesMax: 5 * 1024 * 1024,
  labelsMax: 64,
  labelKeyCharsMax: 128,
  labelValueCharsMax: 256,
  // Services: one creation and one update per field. Earlier keys are valid for an overlap.
  serviceOperationsMax: 19,
  serviceBytesMax: 160 * 1024,
  serviceKeysMax: 16,
  tombstoneBytesMax: 20 * 1024,
  // Between nodes
  gossipBytesMax: 384 * 1024,
  // Fits the largest message of silences.
  gossipEntriesMax: 4096,
  statusBytesMax: 64 * 1024,
  membersMax: 1024,
  // Fits 1,000 node ids into `decisionBytesMax`.
  decisionSubjectsMax: 1_000,
  decisionsMax: 10_000,
  // Tokens ever minted. Their grants and revocations, with all other decisions, fit into one request.
  tokensMax: 5_000,
  tokenNoteCharsMax: 200,
  teamsMax: 200,
  decisionBytesMax: 64 * 1024,
  nodeNameCharsMax: 100,
  // Messages requested from their origin after a gap. Wider gaps are repaired by sync.
  repairRangeMax: 128,
  // Maximum size of a request between nodes and of a sync message. Larger sets need several messages.
  requestBytesMax: 384 * 1024,
  // Entries per sync message. Encoding or decoding them blocks the event loop for a few milliseconds.
  syncEntriesMax: 64,
  // Beats per response. They are smaller than entries, and there can be hundreds of thousands.
  syncBeatsMax: 512,
  // Items per list in a sync message.
  syncItemsMax: 4_096,
  // Twice the number that a node sends. Comparing one range takes about 10 microseconds.
  syncRangesMax: 1_024,
  // Search
  queryCharsMax: 2_000,
  queryFilterValuesMax: 32,
} as const
