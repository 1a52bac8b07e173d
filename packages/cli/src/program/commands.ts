/** Table of commands. Each command is implemented in the file of its name. */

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
import { can } from '../commands/can.ts'
import { clusterApply } from '../commands/cluster-apply.ts'
import { clusterExport } from '../commands/cluster-export.ts'
import { clusterInit } from '../commands/cluster-init.ts'
import { clusterInvitations } from '../commands/cluster-invitations.ts'
import { clusterInvite } from '../commands/cluster-invite.ts'
import { clusterRekey } from '../commands/cluster-rekey.ts'
import { clusterRemove } from '../commands/cluster-remove.ts'
import { completion } from '../commands/completion.ts'
import { connect } from '../commands/connect.ts'
import { connections } from '../commands/connections.ts'
import { contextAdd } from '../commands/context-add.ts'
import { contextList } from '../commands/context-list.ts'
import { contextRemove } from '../commands/context-remove.ts'
import { contextUse } from '../commands/context-use.ts'
import { dashboard } from '../commands/dashboard.ts'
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
import { login } from '../commands/login.ts'
import { logout } from '../commands/logout.ts'
import { mcp } from '../commands/mcp.ts'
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
import { serviceAllow } from '../commands/service-allow.ts'
import { serviceApproval } from '../commands/service-approval.ts'
import { serviceApprove } from '../commands/service-approve.ts'
import { serviceCreate } from '../commands/service-create.ts'
import { serviceDisable } from '../commands/service-disable.ts'
import { serviceEnable } from '../commands/service-enable.ts'
import { serviceInfo } from '../commands/service-info.ts'
import { serviceList } from '../commands/service-list.ts'
import { serviceRemove } from '../commands/service-remove.ts'
import { serviceRestart } from '../commands/service-restart.ts'
import { serviceRotate } from '../commands/service-rotate.ts'
import { serviceUpdate } from '../commands/service-update.ts'
import { serviceWatchers } from '../commands/service-watchers.ts'
import { teamCreate } from '../commands/team-create.ts'
import { teamList } from '../commands/team-list.ts'
import { teamRemove } from '../commands/team-remove.ts'
import { teamToken } from '../commands/team-token.ts'
import { tokenList } from '../commands/token-list.ts'
import { tokenMint } from '../commands/token-mint.ts'
import { tokenReplace } from '../commands/token-replace.ts'
import { tokenRevoke } from '../commands/token-revoke.ts'
import { tools } from '../commands/tools.ts'
import { unban } from '../commands/unban.ts'
import { update } from '../commands/update.ts'
import { version } from '../commands/version.ts'
import { watch } from '../commands/watch.ts'
import { whoami } from '../commands/whoami.ts'
import type { Commands } from './program.ts'

export const COMMANDS: Commands = {
  'Commands:': {
    dev,
    import: importFiles,
    connect,
    run,
    search,
    info,
    tools,
    call,
    history,
    doctor,
    status: nodeStatus,
    dashboard,
    login,
    logout,
    connections,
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
      about: 'create a cluster, set its policy, add and remove nodes, and replace its key',
      verbs: {
        apply: clusterApply,
        export: clusterExport,
        init: clusterInit,
        invite: clusterInvite,
        invitations: clusterInvitations,
        remove: clusterRemove,
        rekey: clusterRekey,
      },
    },
    token: {
      about: 'create, list, replace and revoke tokens',
      verbs: { mint: tokenMint, list: tokenList, replace: tokenReplace, revoke: tokenRevoke },
    },
    service: {
      about: 'say who may call a service, approve its tools, restart, create and remove it',
      verbs: {
        allow: serviceAllow,
        disable: serviceDisable,
        enable: serviceEnable,
        restart: serviceRestart,
        watchers: serviceWatchers,
        approval: serviceApproval,
        approve: serviceApprove,
        create: serviceCreate,
        list: serviceList,
        info: serviceInfo,
        rotate: serviceRotate,
        update: serviceUpdate,
        remove: serviceRemove,
      },
    },
    can,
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
    mcp,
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
