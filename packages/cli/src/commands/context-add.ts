import type { Command } from 'commander'
import type { Context } from '../program/context.ts'
import { isEditorUrl, NOT_FOR_COMMANDS } from '../remote/editor-url.ts'
import { readContexts, savedName, writeContexts } from '../remote/named-contexts.ts'
import { checkRegistries } from '../remote/registry.ts'

/** `rollcall context add`: saves the registries of a cluster under a name, and replaces earlier ones. */
export const contextAdd = (command: Command) => {
  command
    .description('save the registries of a cluster under a name')
    .argument('<name>', 'name of the context')
    .argument('<url...>', 'registry URLs; later ones are fallbacks')
  return async (context: Context, text: string, written: readonly string[]): Promise<undefined> => {
    const { urls } = checkRegistries({ urls: written, source: `context ${text}` })
    const saved = readContexts(context.environment)
    const name = savedName(saved, text)
    writeContexts(context.environment, { ...saved, registries: new Map([...saved.registries, [name, urls]]) })
    context.changed(`saved the context ${name}`)
    context.result({ json: { name, registries: urls }, quiet: [name], human: [`saved ${name}: ${urls.join(', ')}`] })
    for (const url of urls.filter(isEditorUrl)) context.warn(`${url} ${NOT_FOR_COMMANDS}`)
    if (saved.current !== name) context.note(`use it with: rollcall context use ${name}`)
  }
}
