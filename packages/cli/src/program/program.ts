/** Table of commands. Each command is implemented in the file of its name. */
import { unknownVariables } from '@rollcall/node/variables'
import { type Argument, Command, type Option, type OutputConfiguration } from 'commander'
import { alertsList } from '../commands/alerts-list.ts'
import { alertsMute } from '../commands/alerts-mute.ts'
import { alertsTest } from '../commands/alerts-test.ts'
import { alertsUnmute } from '../commands/alerts-unmute.ts'
import { auditLog } from '../commands/audit-log.ts'
import { auditVerify } from '../commands/audit-verify.ts'
import { backup } from '../commands/backup.ts'
import { ban } from '../commands/ban.ts'
import { bans } from '../commands/bans.ts'
import { call } from '../commands/call.ts'
import { clusterInvite } from '../commands/cluster-invite.ts'
import { clusterRemove } from '../commands/cluster-remove.ts'
import { completion } from '../commands/completion.ts'
import { contextAdd } from '../commands/context-add.ts'
import { contextList } from '../commands/context-list.ts'
import { contextRemove } from '../commands/context-remove.ts'
import { contextUse } from '../commands/context-use.ts'
import { deregister } from '../commands/deregister.ts'
import { dev } from '../commands/dev.ts'
import { developerRegister } from '../commands/developer-register.ts'
import { developerShow } from '../commands/developer-show.ts'
import { doctor } from '../commands/doctor.ts'
import { handleClaim } from '../commands/handle-claim.ts'
import { handleRelease } from '../commands/handle-release.ts'
import { history } from '../commands/history.ts'
import { importFiles } from '../commands/import.ts'
import { info } from '../commands/info.ts'
import { keysDerive } from '../commands/keys-derive.ts'
import { keysNew } from '../commands/keys-new.ts'
import { keysShow } from '../commands/keys-show.ts'
import { links } from '../commands/links.ts'
import { nameBind } from '../commands/name-bind.ts'
import { nameRelease } from '../commands/name-release.ts'
import { nodeCheck } from '../commands/node-check.ts'
import { nodeConfigShow } from '../commands/node-config-show.ts'
import { nodeDrain } from '../commands/node-drain.ts'
import { nodeForget } from '../commands/node-forget.ts'
import { nodePeers } from '../commands/node-peers.ts'
import { nodeStart } from '../commands/node-start.ts'
import { nodeStatus } from '../commands/node-status.ts'
import { register } from '../commands/register.ts'
import { remove } from '../commands/remove.ts'
import { resolve } from '../commands/resolve.ts'
import { restore } from '../commands/restore.ts'
import { run } from '../commands/run.ts'
import { search } from '../commands/search.ts'
import { serviceCreate } from '../commands/service-create.ts'
import { serviceInfo } from '../commands/service-info.ts'
import { serviceList } from '../commands/service-list.ts'
import { serviceRemove } from '../commands/service-remove.ts'
import { serviceRotate } from '../commands/service-rotate.ts'
import { serviceUpdate } from '../commands/service-update.ts'
import { teamCreate } from '../commands/team-create.ts'
import { teamList } from '../commands/team-list.ts'
import { teamRemove } from '../commands/team-remove.ts'
import { teamToken } from '../commands/team-token.ts'
import { tokenList } from '../commands/token-list.ts'
import { tokenMint } from '../commands/token-mint.ts'
import { tokenRevoke } from '../commands/token-revoke.ts'
import { tools } from '../commands/tools.ts'
import { unban } from '../commands/unban.ts'
import { update } from '../commands/update.ts'
import { version } from '../commands/version.ts'
import { watch } from '../commands/watch.ts'
import { whoami } from '../commands/whoami.ts'
import { VERSION } from '../version.ts'
import type { CommonOptions, Context } from './context.ts'
import { EXAMPLES } from './examples.ts'
import { collect } from './options.ts'

/**
 * Declares the arguments of one command on `command` and returns its action. Commander passes the options and the
 * command as the last two arguments.
 */
export type Verb = (command: Command) => (context: Context, ...args: never[]) => Promise<number | undefined>

interface Group {
  readonly about: string
  readonly verbs: Readonly<Record<string, Verb>>
}

/** All commands by their heading in the help, in its order. */
const COMMANDS: Readonly<Record<string, Readonly<Record<string, Verb | Group>>>> = {
  'Commands:': {
    dev,
    import: importFiles,
    run,
    search,
    info,
    tools,
    call,
    history,
    doctor,
    status: nodeStatus,
    team: {
      about: 'create teams and the tokens of their people',
      verbs: { create: teamCreate, token: teamToken, list: teamList, remove: teamRemove },
    },
    alerts: {
      about: 'test, mute and list alerts',
      verbs: { list: alertsList, test: alertsTest, mute: alertsMute, unmute: alertsUnmute },
    },
  },
  'For operators:': {
    node: {
      about: 'run and manage a node',
      verbs: {
        start: nodeStart,
        status: nodeStatus,
        peers: nodePeers,
        drain: nodeDrain,
        forget: nodeForget,
        check: nodeCheck,
        'config show': nodeConfigShow,
      },
    },
    cluster: {
      about: 'add nodes to the cluster and remove them',
      verbs: { invite: clusterInvite, remove: clusterRemove },
    },
    token: {
      about: 'create, list and revoke tokens',
      verbs: { mint: tokenMint, list: tokenList, revoke: tokenRevoke },
    },
    service: {
      about: 'create and remove services, and the secrets that start their instances',
      verbs: {
        create: serviceCreate,
        list: serviceList,
        info: serviceInfo,
        rotate: serviceRotate,
        update: serviceUpdate,
        remove: serviceRemove,
      },
    },
    audit: {
      about: 'show who changed and called what, and verify the logs of nodes',
      verbs: { log: auditLog, verify: auditVerify },
    },
    links,
    backup,
    restore,
    remove,
    ban,
    bans,
    unban,
  },
  'For scripts and shells:': {
    resolve,
    watch,
    whoami,
    context: {
      about: 'save the nodes of several clusters under names',
      verbs: { add: contextAdd, use: contextUse, list: contextList, remove: contextRemove },
    },
    completion,
    version,
  },
  'With key files, in the terms of the API:': {
    register,
    update,
    deregister,
    keys: { about: 'create and show keys', verbs: { new: keysNew, show: keysShow, derive: keysDerive } },
    developer: { about: 'register and show developers', verbs: { register: developerRegister, show: developerShow } },
    handle: {
      about: 'claim and release the handle of a developer',
      verbs: { claim: handleClaim, release: handleRelease },
    },
    name: { about: 'bind and release full names (handle/name)', verbs: { bind: nameBind, release: nameRelease } },
  },
}

export const COMMAND_NAMES: ReadonlySet<string> = new Set(Object.values(COMMANDS).flatMap(Object.keys))

export const makeProgram = (
  contextOf: (options: CommonOptions) => Context,
  exitWith: (code: number) => void,
  output: OutputConfiguration = {},
  { hasVersionValue = false }: { readonly hasVersionValue?: boolean } = {},
): Command => {
  const program = new Command('rollcall')
    .configureOutput(output)
    .description('A distributed registry for AI agents, MCP servers and services, in which what is listed is alive.')
    .version(VERSION, hasVersionValue ? '-V' : '-V, --version', 'print the version')
    .option('--registry <url>', 'URL of a node; repeatable, later ones are fallbacks', collect)
    .option('--context <name>', 'saved context whose nodes to use')
    .option('--key <file>', 'key file (default: $ROLLCALL_KEY or ~/.rollcall/key.json)')
    .option('--token <token>', 'token for the nodes (default: $ROLLCALL_TOKEN, or the file $ROLLCALL_TOKEN_FILE)')
    .option('--json', 'print JSON')
    .option('-q, --quiet', 'print only essential values, for scripts')
    .helpOption('-h, --help', 'print help')
    .configureHelp({ showGlobalOptions: true })
    .exitOverride()

  const add = (parent: Command, name: string, verb: Verb): void => {
    const command = inherit(parent.command(name), parent)
    const action = verb(command)
    for (const input of [...command.options, ...command.registeredArguments]) acceptAnyCase(input)
    command.addHelpText('after', () => examplesText(pathOf(command)))
    command.action(async (...args: unknown[]) => {
      const context = contextOf(program.opts<CommonOptions>())
      if (!REPORT_VARIABLES.has(verb)) warnOfMistypedVariables(context)
      exitWith((await action(context, ...(args as never[]))) ?? 0)
    })
  }
  const addGroup = (name: string, { about, verbs }: Group): void => {
    const group = inherit(program.command(name).description(about), program)
    for (const [path, verb] of Object.entries(verbs)) {
      const [last = '', ...before] = path.split(' ').reverse()
      const parent = before
        .reverse()
        .reduce((at, word) => inherit(at.command(word), at).description(`inspect the ${name} ${word}`), group)
      add(parent, last, verb)
    }
  }
  for (const [heading, commands] of Object.entries(COMMANDS)) {
    program.commandsGroup(heading)
    for (const [name, one] of Object.entries(commands)) {
      if (typeof one === 'function') add(program, name, one)
      else addGroup(name, one)
    }
  }
  program.commandsGroup('For scripts and shells:').helpCommand('help [command]', 'print the help of a command')
  return program
}

/** Commands that report unknown variables with the other warnings of their configuration. */
const REPORT_VARIABLES: ReadonlySet<Verb> = new Set<Verb>([nodeStart, nodeCheck, nodeConfigShow])

/** A variable that resembles none of ours may belong to the user's own program. */
const warnOfMistypedVariables = (context: Context): void => {
  for (const { meant, warning } of unknownVariables(context.environment)) if (meant !== undefined) context.warn(warning)
}

/** Lets `--type Agent` mean `agent`. */
const acceptAnyCase = (input: Option | Argument): void => {
  const { argChoices, parseArg } = input
  if (argChoices === undefined || parseArg === undefined) return
  input.argParser((text, before: unknown) => parseArg.call(input, text.trim().toLowerCase(), before))
}

const examplesText = (path: readonly string[]): string => {
  const examples = EXAMPLES[path.join(' ')] ?? []
  return examples.length === 0 ? '' : ['', 'Examples:', ...examples.map((line) => `  ${line}`)].join('\n')
}

/** Returns the names after `rollcall`. */
const pathOf = (command: Command): readonly string[] =>
  command.parent === null ? [] : [...pathOf(command.parent), command.name()]

/** Makes errors of a subcommand throw like those of the program and point to its own help. */
const inherit = (command: Command, parent: Command): Command =>
  command.copyInheritedSettings(parent).showHelpAfterError('(run with --help for usage)')
