/** Tells the operator what `cluster init` has written, and the lines that bring it to the machines. */
import { join } from 'node:path'
import {
  ADMIN_TOKEN_FILE,
  CA_FILE,
  type Connection,
  type Machine,
  MESH_PORT,
  shortPath,
  urlOf,
} from '@rollcall/connection'
import { shellQuote, type Views } from '@rollcall/terminal'
import { endOf } from './certificates.ts'
import { UPDATE_FILE } from './templates.ts'
import type { WrittenFolder } from './write-folder.ts'

const WAIT = 'rollcall status --wait 2m'

/**
 * The copy works whether or not the machine has the folder. A second `scp -r` of the folder itself would put it inside the first.
 * Whoever has the private keys of a machine can act as its node, so they are deleted here once it has them.
 */
const stepsOf = (folder: string, { machines, earlier, invited, adminToken }: WrittenFolder): readonly string[] => {
  const loop = (some: readonly Machine[], start: string, more = ''): string =>
    `  for m in ${some.map(({ name }) => name).join(' ')}; do ssh $m mkdir -p rollcall && scp -r ${folder}/$m/* $m:rollcall && ssh $m 'cd rollcall && ${start}' && rm -f ${folder}/$m/config/*.key${more}; done`
  const hasRun = invited.some(({ nodeId }) => earlier.some((one) => one.nodeId === nodeId))
  if (adminToken !== undefined || (invited.length > 0 && !hasRun))
    return ['Bring it to the machines:', loop(invited, 'docker compose up -d --remove-orphans'), `  ${WAIT}`]
  return [
    'Update one machine at a time:',
    loop(
      machines.toSorted((one, other) => Number(earlier.some(isAt(one))) - Number(earlier.some(isAt(other)))),
      `sh ${UPDATE_FILE}`,
      ` && ${WAIT} || break`,
    ),
    `If a machine has yet to start, or to get a new key, leave out "&& ${WAIT} || break", and run that at the end.`,
  ]
}

const isAt =
  ({ host }: Machine) =>
  (other: Machine): boolean =>
    other.host === host

export const folderViews = (connection: Connection, path: string, written: WrittenFolder): Views => {
  const { machines, invited, isNew, tls, image, backupAt } = written
  const folder = shellQuote(shortPath(path))
  const untilOf = ({ name }: Machine): string | undefined => {
    const credentials = tls.credentials.get(name)
    return credentials && endOf(credentials).toISOString().slice(0, 10)
  }
  const { source } = connection.with({}).registries
  const ports = [...new Set(machines.map(({ port }) => port)), ...(tls.credentials.size === 0 ? [80] : [])]
  return {
    json: {
      folder: path,
      context: written.context,
      image: image.name,
      machines: machines.map((one) => ({
        name: one.name,
        url: urlOf(one),
        node_id: one.nodeId,
        invited: invited.includes(one),
        certificate_expires: untilOf(one),
      })),
    },
    quiet: machines.map(({ name }) => name),
    human: [
      ...machines.map(
        (one) =>
          `wrote ${join(folder, one.name)} for ${urlOf(one)}${untilOf(one) ? `, with a certificate until ${untilOf(one)}` : ''}`,
      ),
      `commands now use the context ${written.context}, with the token in ${join(folder, ADMIN_TOKEN_FILE)}`,
      '',
      ...stepsOf(folder, written),
      ...(isNew
        ? [`  rollcall cluster apply ${join(folder, 'policy.toml')}    # after you have added your teams`]
        : []),
    ],
    notes: [
      ...(isNew || tls.isAcmeNew
        ? [`open port ${ports.join(' and ')} to clients, and ${MESH_PORT} between the machines`]
        : []),
      ...(isNew
        ? [`keep a copy of ${join(folder, 'cluster.key')}; nothing can replace a lost cluster without it`]
        : []),
      ...(tls.isCaChanged && isNew
        ? [`other people's clients must trust ${join(folder, CA_FILE)}: rollcall context add NAME URL… --ca FILE`]
        : []),
      ...(tls.isCaChanged && !isNew
        ? [
            `${join(folder, CA_FILE)} has changed. Before you update the machines, give it to people, and to each watcher with a restart`,
          ]
        : []),
      ...invited.flatMap(({ name, host }) => {
        const twin = machines.find((one) => one.name === host.split('.')[0] && one.name !== name)
        return twin
          ? `${twin.name} stays ${twin.host}. If that is a typo, run \`rollcall cluster remove\` for both, or if no machine has started, delete ${folder} and begin again`
          : []
      }),
      ...(backupAt ? [lostSince(backupAt)] : []),
      ...(source.startsWith('context ') ? [] : [`${source} still takes precedence over the context`]),
    ],
  }
}

const lostSince = (time: string): string =>
  `the cluster will be as at ${time}, or for tokens and rules as at a later replacement of its key. Apply your policy again, and repeat the revocations, disables and approvals since then`
