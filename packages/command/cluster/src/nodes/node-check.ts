import { randomBytes } from 'node:crypto'
import { mkdir, rm, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import type { Invocation } from '@rollcall/connection'
import type { Config, NodeOptions } from '@rollcall/node'
import { EXIT, type Terminal } from '@rollcall/terminal'
import type { Command } from 'commander'
import { withNodeOptions } from './node-start.ts'
import { storeCheck } from './store-check.ts'

const ASK_MS = 5_000

/**
 * `rollcall node check`: validates a configuration, its TLS files and its addresses, tests that the data directory is writable, and reads
 * its store. Starts no node and migrates nothing.
 */
export const nodeCheck = (command: Command) => {
  withNodeOptions(command.description('validate a configuration and its data directory without starting a node'))
  return async ({ terminal }: Invocation, options: NodeOptions): Promise<number> => {
    const { addressProblem, checkAccess, loadConfig, openTls, PinoLog } = await import('@rollcall/node')
    const loaded = loadConfig(options, terminal.environment)
    if (!loaded.ok) return reportProblems(terminal, loaded.problems)
    for (const warning of loaded.warnings) terminal.warn(warning)
    const warnings = loaded.warnings.length === 0 ? {} : { warnings: loaded.warnings }
    const { http, log, node } = loaded.config
    const folder = node.dataDir
    const problem =
      tlsProblem(() => openTls(http, new PinoLog(log))) ??
      (await addressProblem(loaded.config)) ??
      (await writeProblem(folder))
    if (problem !== undefined) return reportProblems(terminal, [problem], EXIT.failed)
    const store = await storeCheck(folder)
    if ('problem' in store) return reportProblems(terminal, [store.problem], EXIT.failed)
    const isInvited = Boolean(terminal.environment.ROLLCALL_JOIN?.trim())
    const access = await checkAccess(loaded.config, isInvited, () => answersStrangers(http))
    if (access.problem !== undefined) return reportProblems(terminal, [access.problem], EXIT.failed)
    terminal.result({
      json: {
        ok: true,
        problems: [],
        data_dir: folder,
        ...warnings,
        access: access.notice,
        ...(store.json === null ? {} : { store: store.json }),
      },
      quiet: ['ok'],
      human: [
        `ok: the configuration is valid and ${folder} is writable`,
        ...store.lines,
        ...(access.notice ? [`access: ${access.notice}`] : []),
      ],
    })
    return EXIT.ok
  }
}

const answersStrangers = async ({ listen, publicUrl, tlsKeyFile }: Config['http']): Promise<boolean> => {
  const url = tlsKeyFile === '' ? `http://${listen.replace(/^(?:0\.0\.0\.0|\[::\]):/, '127.0.0.1:')}` : publicUrl
  const [answer] = await Promise.allSettled([fetch(`${url}/v1/info`, { signal: AbortSignal.timeout(ASK_MS) })])
  return answer.status === 'fulfilled' && answer.value.ok
}

/** Prints every problem, one per line. Returns the exit code that `node start` would return. */
export const reportProblems = (terminal: Terminal, problems: readonly string[], exit: number = EXIT.usage): number => {
  if (terminal.json) terminal.jsonLine({ ok: false, problems })
  else for (const problem of problems) terminal.printError(`rollcall: ${problem}`)
  return exit
}

/** Returns a message if the node could not serve HTTPS with the configured files. */
const tlsProblem = (open: () => unknown): string | undefined => {
  try {
    open()
    return undefined
  } catch (error) {
    return `invalid http.tls_certificate_file or http.tls_key_file: ${error instanceof Error ? error.message : String(error)}.`
  }
}

/**
 * Returns a message if a test file cannot be written. File permissions alone do not reveal full disks or read-only
 * mounts.
 */
const writeProblem = async (folder: string): Promise<string | undefined> => {
  const probe = join(folder, `.check-${randomBytes(4).toString('hex')}`)
  try {
    await mkdir(folder, { recursive: true })
    await writeFile(probe, 'x')
    await rm(probe)
    return undefined
  } catch (error) {
    return `the data directory ${folder} is not writable: ${error instanceof Error ? error.message : String(error)}.`
  }
}
