import type { Editor, Rules } from '../editor.ts'
import { deny } from '../patterns.ts'
import { projectFirst, untyped } from '../shared.ts'
import { objectIn, objectsIn } from '../values.ts'

const apply: Rules = (draft, { agent }, file) => {
  const { profiles, tool_permissions: permissions } = objectIn(agent)
  for (const [pattern, how] of Object.entries(objectIn(objectIn(permissions).tools)))
    if (objectIn(how).default === 'deny' || objectsIn(objectIn(how).always_deny).length > 0)
      deny(draft, pattern, `mcp:${draft.name}:`, file)
  const { default: usual, tools: listed } = objectIn(permissions)
  if (usual === 'deny')
    draft.hidden.push((tool) => objectIn(objectIn(listed)[`mcp:${draft.name}:${tool}`]).default === undefined)
  for (const profile of Object.values(objectIn(profiles))) {
    const { tools } = objectIn(objectIn(objectIn(profile).context_servers)[draft.name])
    for (const [tool, isOn] of Object.entries(objectIn(tools))) if (isOn === false) deny(draft, tool, '', file)
  }
}

export const editor: Editor = {
  title: 'Zed',
  file: '~/.config/zed/settings.json',
  table: 'context_servers',
  entry: untyped,
  client: ({ client_id }) => ({ oauth: client_id && { client_id } }),
  ownFile: ({ config, roaming, join }) =>
    roaming === undefined ? join(config, 'zed', 'settings.json') : join(roaming, 'Zed', 'settings.json'),
  layers: projectFirst('.zed/settings.json'),
  signs: { table: true },
  spellings: { folders: ['zed'] },
  syntax: 'none',
  withoutCommand: 'only an extension of Zed knows its command',
  restrictions: {
    files: ({ file, original, machine: { home, join } }) => [
      file,
      original,
      join(home, '.config', 'zed', 'settings.json'),
    ],
    apply,
  },
}
