/** Renderers of the generated files, by path. */
import { renderDefaultToml } from '@rollcall/node'
import { renderCli } from './cli.ts'
import { EDITOR_LIST, renderEditorList } from './editor-list.ts'
import { renderErrors } from './errors.ts'
import { renderEncoderKernel, renderKernel } from './kernel.ts'
import { renderLimits } from './limits.ts'
import { renderMetrics } from './metrics.ts'
import { renderOpenapi } from './openapi.ts'
import { renderRefusals } from './refusals.ts'
import { renderRoutes } from './routes.ts'
import { renderSettings } from './settings.ts'
import { renderWatcherFile } from './watcher-file.ts'

export const madePages: Readonly<Record<string, () => string | Promise<string>>> = {
  'deploy/config/default.toml': renderDefaultToml,
  'docs/cli.md': renderCli,
  'docs/errors.md': renderErrors,
  'docs/limits.md': renderLimits,
  'docs/metrics.md': renderMetrics,
  'docs/openapi.json': renderOpenapi,
  'docs/refusals.md': renderRefusals,
  'docs/routes.md': renderRoutes,
  'docs/settings.md': renderSettings,
  'docs/watcher-file.md': renderWatcherFile,
  [EDITOR_LIST]: renderEditorList,
  'packages/registry/search/src/kernel-code.ts': renderKernel,
  'packages/node/encoder/src/process/kernel-code.ts': renderEncoderKernel,
}
