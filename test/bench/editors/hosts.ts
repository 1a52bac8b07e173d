/** How to run each editor once, without questions, updates or telemetry, with a model at `url`. `file` is where its entry goes. */
import { execFile } from 'node:child_process'
import { mkdirSync, writeFileSync } from 'node:fs'
import { dirname, join } from 'node:path'

export const write = (path, content) => {
  mkdirSync(dirname(path), { recursive: true })
  writeFileSync(path, typeof content === 'string' ? content : JSON.stringify(content))
}

const PROMPT = 'Do the task.'
const RUN_MS = 180_000

/** Resolves when the editor has ended. @param beforeStart runs once its own settings are written. */
export const runEditor = async ({ editor, home, project, model, script, variables, beforeStart = undefined }) => {
  const {
    words: [program, ...args],
    env,
  } = HOSTS[editor].prepare(home, project, model.url)
  await beforeStart?.()
  model.play(script)
  const options = { cwd: project, env: { ...variables, ...env, HOME: home }, timeout: RUN_MS, killSignal: 'SIGKILL' }
  const output = await new Promise((resolve) =>
    execFile(program, args, options, (_, ...both) => resolve(both.join('').slice(-2_000))).stdin.end(),
  )
  return { ...model, output }
}

export const HOSTS = {
  'claude-code': {
    file: (_, project) => join(project, '.mcp.json'),
    prepare: (home, _, url) => {
      write(join(home, '.claude/settings.json'), { enableAllProjectMcpServers: true })
      return {
        words: ['claude', '-p', PROMPT, '--allowedTools', 'mcp__rollcall,mcp__invoices'],
        env: {
          ANTHROPIC_BASE_URL: url,
          ANTHROPIC_API_KEY: 'none',
          CLAUDE_CODE_DISABLE_NONESSENTIAL_TRAFFIC: '1',
          DISABLE_AUTOUPDATER: '1',
        },
      }
    },
  },
  gemini: {
    file: (_, project) => join(project, '.gemini/settings.json'),
    prepare: (home, _, url) => {
      write(join(home, '.gemini/settings.json'), {
        security: { auth: { selectedType: 'gemini-api-key' }, folderTrust: { enabled: false } },
        privacy: { usageStatisticsEnabled: false },
        general: { enableAutoUpdate: false, enableAutoUpdateNotification: false },
      })
      return {
        words: ['gemini', '--yolo', '--model', 'gemini-2.5-flash', '--prompt', PROMPT],
        env: { GOOGLE_GEMINI_BASE_URL: url, GEMINI_API_KEY: 'none' },
      }
    },
  },
  codex: {
    file: (home) => join(home, '.codex/config.toml'),
    prepare: (_, __, url) => {
      const settings = [
        'model="scripted"',
        'model_provider="scripted"',
        'check_for_update_on_startup=false',
        'analytics.enabled=false',
        `model_providers.scripted={name="scripted",base_url="${url}/v1",wire_api="responses"}`,
      ]
      const flags = ['--skip-git-repo-check', '--dangerously-bypass-approvals-and-sandbox']
      return { words: ['codex', 'exec', ...flags, ...settings.flatMap((one) => ['-c', one]), PROMPT], env: {} }
    },
  },
  opencode: {
    file: (_, project) => join(project, 'opencode.json'),
    prepare: (home, _, url) => {
      const scripted = { npm: '@ai-sdk/openai-compatible', options: { baseURL: `${url}/v1` }, models: { one: {} } }
      write(join(home, '.config/opencode/opencode.json'), {
        autoupdate: false,
        share: 'disabled',
        provider: { scripted },
      })
      return {
        words: ['opencode', 'run', '--model', 'scripted/one', PROMPT],
        env: {
          OPENCODE_DISABLE_MODELS_FETCH: '1',
          OPENCODE_DISABLE_DEFAULT_PLUGINS: '1',
          OPENCODE_DISABLE_LSP_DOWNLOAD: '1',
        },
      }
    },
  },
}
