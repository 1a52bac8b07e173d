/** Table of commands. Each is implemented in the file of its name, which is loaded only when it is needed. */

import { KEY_FILES_HEADING } from './help.ts'
import type { Commands, Verb } from './program.ts'

export type LoadVerb = () => Promise<Verb>

export const COMMANDS: Commands<LoadVerb> = {
  'Commands:': {
    dev: async () => (await import('../commands/dev.ts')).dev,
    import: async () => (await import('../commands/import.ts')).importFiles,
    connect: async () => (await import('../commands/connect.ts')).connect,
    run: async () => (await import('../commands/run.ts')).run,
    search: async () => (await import('../commands/search.ts')).search,
    info: async () => (await import('../commands/info.ts')).info,
    tools: async () => (await import('../commands/tools.ts')).tools,
    call: async () => (await import('../commands/call.ts')).call,
    history: async () => (await import('../commands/history.ts')).history,
    doctor: async () => (await import('../commands/doctor.ts')).doctor,
    status: async () => (await import('../commands/node-status.ts')).nodeStatus,
    dashboard: async () => (await import('../commands/dashboard.ts')).dashboard,
    login: async () => (await import('../commands/login.ts')).login,
    logout: async () => (await import('../commands/logout.ts')).logout,
    connections: async () => (await import('../commands/connections.ts')).connections,
    team: {
      about: 'create teams and the tokens of their people',
      verbs: {
        create: async () => (await import('../commands/team-create.ts')).teamCreate,
        token: async () => (await import('../commands/team-token.ts')).teamToken,
        list: async () => (await import('../commands/team-list.ts')).teamList,
        remove: async () => (await import('../commands/team-remove.ts')).teamRemove,
      },
    },
    alerts: {
      about: 'test, mute and list alerts',
      verbs: {
        list: async () => (await import('../commands/alerts-list.ts')).alertsList,
        test: async () => (await import('../commands/alerts-test.ts')).alertsTest,
        mute: async () => (await import('../commands/alerts-mute.ts')).alertsMute,
        unmute: async () => (await import('../commands/alerts-unmute.ts')).alertsUnmute,
      },
    },
  },
  'For operators:': {
    node: {
      about: 'run and manage a node',
      verbs: {
        start: async () => (await import('../commands/node-start.ts')).nodeStart,
        status: async () => (await import('../commands/node-status.ts')).nodeStatus,
        peers: async () => (await import('../commands/node-peers.ts')).nodePeers,
        drain: async () => (await import('../commands/node-drain.ts')).nodeDrain,
        forget: async () => (await import('../commands/node-forget.ts')).nodeForget,
        check: async () => (await import('../commands/node-check.ts')).nodeCheck,
        'trust-data': async () => (await import('../commands/node-trust-data.ts')).nodeTrustData,
        'config show': async () => (await import('../commands/node-config-show.ts')).nodeConfigShow,
      },
    },
    cluster: {
      about: 'create a cluster, set its policy, add and remove nodes, and replace its key',
      verbs: {
        apply: async () => (await import('../commands/cluster-apply.ts')).clusterApply,
        export: async () => (await import('../commands/cluster-export.ts')).clusterExport,
        init: async () => (await import('../commands/cluster-init.ts')).clusterInit,
        invite: async () => (await import('../commands/cluster-invite.ts')).clusterInvite,
        invitations: async () => (await import('../commands/cluster-invitations.ts')).clusterInvitations,
        remove: async () => (await import('../commands/cluster-remove.ts')).clusterRemove,
        rekey: async () => (await import('../commands/cluster-rekey.ts')).clusterRekey,
      },
    },
    token: {
      about: 'create, list, replace and revoke tokens',
      verbs: {
        mint: async () => (await import('../commands/token-mint.ts')).tokenMint,
        list: async () => (await import('../commands/token-list.ts')).tokenList,
        replace: async () => (await import('../commands/token-replace.ts')).tokenReplace,
        revoke: async () => (await import('../commands/token-revoke.ts')).tokenRevoke,
      },
    },
    service: {
      about: 'say who may call a service, approve its tools, restart, create and remove it',
      verbs: {
        allow: async () => (await import('../commands/service-allow.ts')).serviceAllow,
        disable: async () => (await import('../commands/service-disable.ts')).serviceDisable,
        enable: async () => (await import('../commands/service-enable.ts')).serviceEnable,
        restart: async () => (await import('../commands/service-restart.ts')).serviceRestart,
        watchers: async () => (await import('../commands/service-watchers.ts')).serviceWatchers,
        approval: async () => (await import('../commands/service-approval.ts')).serviceApproval,
        approve: async () => (await import('../commands/service-approve.ts')).serviceApprove,
        create: async () => (await import('../commands/service-create.ts')).serviceCreate,
        list: async () => (await import('../commands/service-list.ts')).serviceList,
        info: async () => (await import('../commands/service-info.ts')).serviceInfo,
        rotate: async () => (await import('../commands/service-rotate.ts')).serviceRotate,
        update: async () => (await import('../commands/service-update.ts')).serviceUpdate,
        remove: async () => (await import('../commands/service-remove.ts')).serviceRemove,
      },
    },
    can: async () => (await import('../commands/can.ts')).can,
    audit: {
      about: 'show who changed and called what, and verify the logs of nodes',
      verbs: {
        log: async () => (await import('../commands/audit-log.ts')).auditLog,
        verify: async () => (await import('../commands/audit-verify.ts')).auditVerify,
      },
    },
    links: async () => (await import('../commands/links.ts')).links,
    backup: async () => (await import('../commands/backup.ts')).backup,
    restore: async () => (await import('../commands/restore.ts')).restore,
    remove: async () => (await import('../commands/remove.ts')).remove,
    ban: async () => (await import('../commands/ban.ts')).ban,
    bans: async () => (await import('../commands/bans.ts')).bans,
    unban: async () => (await import('../commands/unban.ts')).unban,
  },
  'For scripts and shells:': {
    mcp: async () => (await import('../commands/mcp.ts')).mcp,
    resolve: async () => (await import('../commands/resolve.ts')).resolve,
    watch: async () => (await import('../commands/watch.ts')).watch,
    whoami: async () => (await import('../commands/whoami.ts')).whoami,
    context: {
      about: 'save the nodes of several clusters under names',
      verbs: {
        add: async () => (await import('../commands/context-add.ts')).contextAdd,
        use: async () => (await import('../commands/context-use.ts')).contextUse,
        list: async () => (await import('../commands/context-list.ts')).contextList,
        remove: async () => (await import('../commands/context-remove.ts')).contextRemove,
      },
    },
    completion: async () => (await import('../commands/completion.ts')).completion,
    version: async () => (await import('../commands/version.ts')).version,
    help: async () => (await import('../commands/help.ts')).help,
  },
  [KEY_FILES_HEADING]: {
    register: async () => (await import('../commands/register.ts')).register,
    update: async () => (await import('../commands/update.ts')).update,
    deregister: async () => (await import('../commands/deregister.ts')).deregister,
    keys: {
      about: 'create and show keys',
      verbs: {
        new: async () => (await import('../commands/keys-new.ts')).keysNew,
        show: async () => (await import('../commands/keys-show.ts')).keysShow,
        derive: async () => (await import('../commands/keys-derive.ts')).keysDerive,
      },
    },
    developer: {
      about: 'register and show developers',
      verbs: {
        register: async () => (await import('../commands/developer-register.ts')).developerRegister,
        show: async () => (await import('../commands/developer-show.ts')).developerShow,
      },
    },
    handle: {
      about: 'claim and release the handle of a developer',
      verbs: {
        claim: async () => (await import('../commands/handle-claim.ts')).handleClaim,
        release: async () => (await import('../commands/handle-release.ts')).handleRelease,
      },
    },
    name: {
      about: 'bind and release full names (handle/name)',
      verbs: {
        bind: async () => (await import('../commands/name-bind.ts')).nameBind,
        release: async () => (await import('../commands/name-release.ts')).nameRelease,
      },
    },
  },
}
