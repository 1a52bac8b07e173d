export { generateSeed } from './derivation.ts'
export { decodeText, encodingError, readInputFile, readInputStream, readTextFile } from './input-file.ts'
export { type InputPath, parsePath, withoutQuotes } from './input-path.ts'
export { type Derivation, formatKeyFile, type KeyPair, keyPairOf, parseKeyFile } from './key-file.ts'
export { readKeyFile, writeKeyFile } from './key-store.ts'
export { NativeVerifier, nativeSigner } from './native.ts'
export {
  findNodeToken,
  NODE_TOKEN_FILE,
  nodeDataFolders,
  originsOfNode,
  pointToNodeToken,
  saveNodeToken,
} from './node-token.ts'
export { renameWithRetries } from './rename.ts'
export { strictEncoding } from './strict-encoding.ts'
export { tokenTextOf } from './token-file.ts'
export { makeUserFolder, writeUserFile } from './user-file.ts'
export { syncFolder, writeSecretFile } from './whole-file.ts'
