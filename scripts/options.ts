/** `parseArgs` for the scripts of the project, with a sentence in place of a stack trace. `bootstrap.mjs` answers `--help`. */
import { type ParseArgsConfig, parseArgs } from 'node:util'

export const parseOptions = <T extends ParseArgsConfig>(config: T): ReturnType<typeof parseArgs<T>> => {
  try {
    return parseArgs(config)
  } catch (error) {
    process.stderr.write(`${(error as Error).message.split('. ')[0]}; see --help\n`)
    return process.exit(2)
  }
}
