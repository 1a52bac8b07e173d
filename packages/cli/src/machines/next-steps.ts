/** Tells the operator what `cluster init` has written, and the lines that bring it to the machines. */
import { join } from 'node:path'
import { shellQuote } from '../output/shell-quote.ts'
import type { Context, Views } from '../program/context.ts'
import { endOf } from './certificates.ts'
import { CA_FILE, type Machine, shortPath, urlOf } from './machines-file.ts'
import { MESH_PORT } from './templates.ts'
import type { WrittenFolder } from './write-folder.ts'

const UP = `ssh $m 'cd rollcall && docker compose up -d'`
const WAIT = 'rollcall status --wait 2m'

const namesOf = (machines: readonly Machine[]): string => machines.map(({ name }) => name).join(' ')

/** A second `scp -r` of a folder would put it inside the first, so machines that have one get its contents. */
const stepsOf = (folder: string, { machines, earlier, invited, adminToken }: WrittenFolder): readonly string[] => {
  const added = machines.filter(({ host }) => !earlier.some((one) => one.host === host))
  const others = machines.filter((one) => !added.includes(one))
  const isAllAtOnce = adminToken !== undefined
  const update = `for m in ${namesOf(others)}; do scp -r ${folder}/$m/* $m:rollcall && ${UP}${isAllAtOnce ? '' : ` && ${WAIT} || break`}; done`
  const start = `for m in ${namesOf(added)}; do scp -r ${folder}/$m $m:rollcall && ${UP}; done`
  const updates = others.length > 0 && (isAllAtOnce || invited.length === 0)
  return [
    ...(updates ? ['Update the machines:', `  ${update}`] : []),
    ...(added.length > 0
      ? [
          `Start the new machines. On one that has a folder rollcall, copy ${folder}/NAME/* into it instead:`,
          `  ${start}`,
        ]
      : []),
    ...(isAllAtOnce || added.length > 0 ? [`  ${WAIT}`] : []),
  ]
}

export const folderViews = (context: Context, path: string, written: WrittenFolder): Views => {
  const { machines, invited, isNew, tls, image, backupAt } = written
  const folder = shellQuote(shortPath(path))
  const untilOf = ({ name }: Machine): string | undefined => {
    const credentials = tls.credentials.get(name)
    return credentials && endOf(credentials).toISOString().slice(0, 10)
  }
  const { source } = context.with({}).registries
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
      `commands now use the context ${written.context}, with the token in ${join(folder, 'admin.token')}`,
      '',
      ...stepsOf(folder, written),
      ...(isNew
        ? [`  rollcall cluster apply ${join(folder, 'policy.toml')}    # after you have added your teams`]
        : []),
    ],
    notes: [
      ...(isNew ? [`open port ${ports.join(' and ')} to clients, and ${MESH_PORT} between the machines`] : []),
      ...(isNew
        ? [`keep a copy of ${join(folder, 'cluster.key')}; nothing can replace a lost cluster without it`]
        : []),
      ...(tls.newCa
        ? [`other people's clients must trust ${join(folder, CA_FILE)}: rollcall context add NAME URL… --ca FILE`]
        : []),
      ...(backupAt ? [lostSince(backupAt)] : []),
      ...(source.startsWith('context ') ? [] : [`${source} still takes precedence over the context`]),
    ],
  }
}

const lostSince = (time: string): string =>
  `the cluster will be as at ${time}, or for tokens and rules as at a later replacement of its key. Apply your policy again, and repeat the revocations, disables and approvals since then`
