/** `rollcall context`: saves the nodes of several clusters under names. */

import { table } from '@rollcall/terminal'
import type { Command } from 'commander'
import type { Invocation } from '../connection.ts'
import { isEditorUrl, NOT_FOR_COMMANDS } from '../nodes/editor-url.ts'
import { readContexts, registriesOf, savedName, writeContexts } from '../nodes/named-contexts.ts'
import { checkRegistries } from '../nodes/registry.ts'
import { readCas } from '../nodes/trust.ts'

/** `rollcall context add`: saves the registries of a cluster under a name, and replaces earlier ones. */
export const contextAdd = (command: Command) => {
  command
    .description('save the registries of a cluster under a name')
    .argument('<name>', 'name of the context')
    .argument('<url...>', 'registry URLs; later ones are fallbacks')
    .option('--ca <file>', 'trust this certificate authority for them, such as the ca.pem of `cluster init`')
  return async (
    { terminal }: Invocation,
    text: string,
    written: readonly string[],
    options: { readonly ca?: string },
  ): Promise<undefined> => {
    const { urls } = checkRegistries({ urls: written, source: `context ${text}` })
    const saved = readContexts(terminal.environment)
    const name = savedName(saved, text)
    const ca = options.ca === undefined ? undefined : readCas(terminal.path(options.ca, '--ca')).join('')
    // A longer list of the same cluster keeps its CA and its folder.
    const before = saved.clusters.get(name)
    const kept = before?.urls.some((url) => urls.includes(url)) ? before : undefined
    const cluster = { urls, ca: ca ?? kept?.ca, folder: kept?.folder }
    writeContexts(terminal.environment, { ...saved, clusters: new Map([...saved.clusters, [name, cluster]]) })
    terminal.changed(`saved the context ${name}`)
    terminal.result({ json: { name, registries: urls }, quiet: [name], human: [`saved ${name}: ${urls.join(', ')}`] })
    for (const url of urls.filter(isEditorUrl)) terminal.warn(`${url} ${NOT_FOR_COMMANDS}`)
    if (saved.current !== name) terminal.note(`use it with: rollcall context use ${name}`)
  }
}

/** `rollcall context use`: makes a context the default of all commands. */
export const contextUse = (command: Command) => {
  command.description('make a context the default of all commands').argument('<name>', 'name of the context')
  return async ({ terminal, connection }: Invocation, text: string): Promise<undefined> => {
    const saved = readContexts(terminal.environment)
    const name = savedName(saved, text)
    const urls = registriesOf(saved, name)
    writeContexts(terminal.environment, { ...saved, current: name })
    terminal.changed(`made ${name} the current context`)
    terminal.result({ json: { name, registries: urls }, quiet: [name], human: [`using ${name}: ${urls.join(', ')}`] })
    const { source } = connection.registries
    if (source !== `context ${name}`) terminal.note(`${source} still takes precedence`)
  }
}

/** `rollcall context list`: lists the saved contexts and marks the current one. */
export const contextList = (command: Command) => {
  command.alias('ls').description('list the saved contexts')
  return async ({ terminal }: Invocation): Promise<undefined> => {
    const { current, clusters } = readContexts(terminal.environment)
    const contexts = [...clusters].map(([name, { urls }]) => ({ name, current: name === current, registries: urls }))
    const rows = contexts.map((one) => [one.current ? '*' : '', one.name, one.registries.join(', ')])
    terminal.result({
      json: contexts,
      quiet: contexts.map(({ name }) => name),
      human: rows.length === 0 ? ['no contexts'] : table(['', 'NAME', 'REGISTRIES'], rows),
    })
  }
}

/** `rollcall context remove`: removes a saved context. Without a current one, commands use the default registry. */
export const contextRemove = (command: Command) => {
  command.description('remove a saved context').argument('<name>', 'name of the context')
  return async ({ terminal }: Invocation, text: string): Promise<undefined> => {
    const { current, clusters } = readContexts(terminal.environment)
    const name = savedName({ current, clusters }, text)
    registriesOf({ current, clusters }, name)
    writeContexts(terminal.environment, {
      current: current === name ? undefined : current,
      clusters: new Map([...clusters].filter(([other]) => other !== name)),
    })
    terminal.changed(`removed the context ${name}`)
    terminal.result({ json: { name, removed: true }, quiet: [name], human: [`removed ${name}`] })
  }
}
