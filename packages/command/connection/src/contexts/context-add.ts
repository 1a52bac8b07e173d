import type { Command } from 'commander'
import type { Invocation } from '../connection.ts'
import { isEditorUrl, NOT_FOR_COMMANDS } from '../nodes/editor-url.ts'
import { readContexts, savedName, writeContexts } from '../nodes/named-contexts.ts'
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
