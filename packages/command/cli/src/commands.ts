/** Table of commands. Each lives with its subject, and is loaded only when it is needed. */

import { COMMANDS as CLUSTER } from '@rollcall/cluster/commands'
import type { LoadVerb } from '@rollcall/connection'
import { COMMANDS as CONNECTION } from '@rollcall/connection/commands'
import { COMMANDS as DEV } from '@rollcall/dev/commands'
import { COMMANDS as EDITORS } from '@rollcall/editors/commands'
import { COMMANDS as RUN } from '@rollcall/run/commands'
import { COMMANDS as SERVICES } from '@rollcall/services/commands'
import { KEY_FILES_HEADING } from './program/help.ts'
import type { Commands } from './program/program.ts'

export const COMMANDS: Commands<LoadVerb> = {
  'Commands:': {
    dev: DEV.dev,
    import: EDITORS.importFiles,
    connect: EDITORS.connect,
    run: RUN.run,
    search: async () => (await import('./everyday/search.ts')).search,
    info: async () => (await import('./everyday/info.ts')).info,
    tools: async () => (await import('./everyday/tools.ts')).tools,
    call: async () => (await import('./call/command.ts')).call,
    history: async () => (await import('./everyday/history.ts')).history,
    doctor: async () => (await import('./doctor/command.ts')).doctor,
    status: CLUSTER.nodeStatus,
    dashboard: CONNECTION.dashboard,
    login: CONNECTION.login,
    logout: CONNECTION.logout,
    connections: CONNECTION.connections,
    team: {
      about: 'create teams and the tokens of their people',
      verbs: {
        create: CLUSTER.teamCreate,
        token: CLUSTER.teamToken,
        list: CLUSTER.teamList,
        remove: CLUSTER.teamRemove,
      },
    },
    alerts: {
      about: 'test, mute and list alerts',
      verbs: {
        list: SERVICES.alertsList,
        test: SERVICES.alertsTest,
        mute: SERVICES.alertsMute,
        unmute: SERVICES.alertsUnmute,
      },
    },
  },
  'For operators:': {
    node: {
      about: 'run and manage a node',
      verbs: {
        start: CLUSTER.nodeStart,
        status: CLUSTER.nodeStatus,
        peers: CLUSTER.nodePeers,
        drain: CLUSTER.nodeDrain,
        forget: CLUSTER.nodeForget,
        check: CLUSTER.nodeCheck,
        'trust-data': CLUSTER.nodeTrustData,
        'config show': CLUSTER.nodeConfigShow,
      },
    },
    cluster: {
      about: 'create a cluster, set its policy, add and remove nodes, and replace its key',
      verbs: {
        apply: CLUSTER.clusterApply,
        export: CLUSTER.clusterExport,
        init: CLUSTER.clusterInit,
        invite: CLUSTER.clusterInvite,
        invitations: CLUSTER.clusterInvitations,
        remove: CLUSTER.clusterRemove,
        rekey: CLUSTER.clusterRekey,
      },
    },
    token: {
      about: 'create, list, replace and revoke tokens',
      verbs: {
        mint: CLUSTER.tokenMint,
        list: CLUSTER.tokenList,
        replace: CLUSTER.tokenReplace,
        revoke: CLUSTER.tokenRevoke,
      },
    },
    service: {
      about: 'say who may call a service, approve its tools, restart, create and remove it',
      verbs: {
        allow: SERVICES.serviceAllow,
        disable: SERVICES.serviceDisable,
        enable: SERVICES.serviceEnable,
        restart: SERVICES.serviceRestart,
        watchers: SERVICES.serviceWatchers,
        approval: SERVICES.serviceApproval,
        approve: SERVICES.serviceApprove,
        create: SERVICES.serviceCreate,
        list: SERVICES.serviceList,
        info: SERVICES.serviceInfo,
        rotate: SERVICES.serviceRotate,
        update: SERVICES.serviceUpdate,
        remove: SERVICES.serviceRemove,
      },
    },
    can: SERVICES.can,
    audit: {
      about: 'show who changed and called what, and verify the logs of nodes',
      verbs: {
        log: CLUSTER.auditLog,
        verify: CLUSTER.auditVerify,
      },
    },
    links: CLUSTER.links,
    backup: CLUSTER.backup,
    restore: CLUSTER.restore,
    remove: CLUSTER.remove,
    ban: CLUSTER.ban,
    bans: CLUSTER.bans,
    unban: CLUSTER.unban,
  },
  'For scripts and shells:': {
    mcp: EDITORS.mcp,
    resolve: async () => (await import('./everyday/resolve.ts')).resolve,
    watch: async () => (await import('./everyday/watch.ts')).watch,
    whoami: async () => (await import('./everyday/whoami.ts')).whoami,
    context: {
      about: 'save the nodes of several clusters under names',
      verbs: {
        add: CONNECTION.contextAdd,
        use: CONNECTION.contextUse,
        list: CONNECTION.contextList,
        remove: CONNECTION.contextRemove,
      },
    },
    completion: async () => (await import('./completion/command.ts')).completion,
    version: async () => (await import('./program/version-command.ts')).version,
    help: async () => (await import('./program/help-command.ts')).help,
  },
  [KEY_FILES_HEADING]: {
    register: SERVICES.register,
    update: SERVICES.update,
    deregister: RUN.deregister,
    keys: {
      about: 'create and show keys',
      verbs: {
        new: SERVICES.keysNew,
        show: SERVICES.keysShow,
        derive: SERVICES.keysDerive,
      },
    },
    developer: {
      about: 'register and show developers',
      verbs: {
        register: SERVICES.developerRegister,
        show: SERVICES.developerShow,
      },
    },
    handle: {
      about: 'claim and release the handle of a developer',
      verbs: {
        claim: SERVICES.handleClaim,
        release: SERVICES.handleRelease,
      },
    },
    name: {
      about: 'bind and release full names (handle/name)',
      verbs: {
        bind: SERVICES.nameBind,
        release: SERVICES.nameRelease,
      },
    },
  },
}
